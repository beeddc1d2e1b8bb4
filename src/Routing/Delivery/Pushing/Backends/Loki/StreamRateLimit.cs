using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Loki's 429 for the rate of one stream.</summary>
/// <param name="Rate">The limit in bytes per second.</param>
/// <param name="Streams">The stream's hashes with and without <c>service_name</c>, which Loki may have added.</param>
internal sealed record StreamRateLimit(double Rate, int[] Streams)
{
    private const double RefillSecondsMin = 0.25;
    private const double RefillSecondsMax = 5;

    /// <returns>Null if the text is not a per-stream rate limit error.</returns>
    public static StreamRateLimit? Read(string text)
    {
        var rate = AnswerText.IsStreamRate(text) ? AnswerText.BytesAfter(text, "limit: ") ?? 0 : 0;
        if (rate <= 0 || !double.IsFinite(rate)) return null;
        var name = AnswerText.Between(text, "for stream '", "' totaling") ?? "";
        var labels = new List<Label>();
        if (!LabelText.TryParse(Encoding.UTF8.GetBytes(name), labels, out _)) return new StreamRateLimit(rate, []);
        labels.RemoveAll(label => label.Name == AnswerText.StreamShardLabel);
        var withService = Hash(labels);
        var hasService = labels.RemoveAll(label => label.Name == "service_name") > 0;
        return new StreamRateLimit(rate, hasService ? [withService, Hash(labels)] : [withService]);
    }

    public TimeSpan GetRefillTime(int bytes) =>
        TimeSpan.FromSeconds(Math.Clamp(bytes / Rate, RefillSecondsMin, RefillSecondsMax));

    private static int Hash(List<Label> labels)
    {
        var text = new ArrayBufferWriter<byte>();
        LabelText.Write([.. labels], text);
        return StreamElement.Hash(text.WrittenSpan);
    }
}
