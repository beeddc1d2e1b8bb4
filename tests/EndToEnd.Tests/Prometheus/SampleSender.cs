using System.Globalization;
using System.Net.Http.Headers;
using Snappier;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>Pushes numbered samples of some series, each push until it is taken, as Prometheus does.</summary>
/// <param name="series">How many; push i has one sample of each, with the value i, a second after the last.</param>
/// <param name="minutesAgo">The time of the first push.</param>
public sealed class SampleSender(Uri url, int series, int minutesAgo = 30) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly HttpClient _client = new() { Timeout = TimeSpan.FromSeconds(15) };
    private readonly LabelSets _sets = new();
    private readonly long _began = TimeProvider.System.GetUtcNow().AddMinutes(-minutesAgo).ToUnixTimeMilliseconds();

    /// <summary>Pushes so far.</summary>
    public int Sent { get; private set; }

    /// <summary>The samples of each series that were sent, as <see cref="PrometheusServer.SamplesAsync"/> gives
    /// them.</summary>
    public IEnumerable<(long Timestamp, string Value)> Expected => Enumerable.Range(1, Sent).Select(i =>
        (TimeOf(i), i.ToString(CultureInfo.InvariantCulture)));

    public async Task SendAsync(int pushes)
    {
        for (; pushes > 0; pushes--) await SendAsync(Request(Sent + 1));
    }

    public void Dispose() => _client.Dispose();

    private long TimeOf(int push) => _began + push * 1000L;

    private byte[] Request(int push)
    {
        var request = new byte[series * 200];
        var written = 0;
        for (var i = 0; i < series; i++)
        {
            var number = i.ToString(CultureInfo.InvariantCulture);
            var labels = _sets.Of([new Label(SeriesLabels.Name, "numbered"), new Label("series", number)]);
            var bytes = WriteRequestWriter.SampleBytes(TimeOf(push), push);
            written += WriteRequestWriter.WriteSeriesHeader(request.AsSpan(written), labels.Series, bytes);
            written += WriteRequestWriter.WriteSample(request.AsSpan(written), TimeOf(push), push);
        }

        return Snappy.CompressToArray(request.AsSpan(0, written));
    }

    private async Task SendAsync(byte[] body)
    {
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            try
            {
                using var content = new ByteArrayContent(body);
                content.Headers.ContentType = new MediaTypeHeaderValue("application/x-protobuf");
                content.Headers.ContentEncoding.Add("snappy");
                using var answer = await _client.PostAsync(url, content, late.Token);
                if (answer.IsSuccessStatusCode)
                {
                    Sent++;
                    return;
                }
            }
            catch (HttpRequestException)
            {
                // The node was killed.
            }

            await Task.Delay(50, late.Token);
        }
    }
}
