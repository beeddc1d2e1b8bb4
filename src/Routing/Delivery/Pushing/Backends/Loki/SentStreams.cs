using System.Text;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Pushing.Bodies;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Finds the entries of the stream that an error of Loki names. The name can differ from the labels that were
/// sent, because Loki formats them in its own way and adds labels.</summary>
internal sealed class SentStreams(PushEntries entries, int[] part)
{
    private readonly List<SentStream> _streams =
    [
        .. from places in entries.ByStream(part)
           let text = entries[places[0]].Stream
           select new SentStream(text, Parse(text), places),
    ];

    public int[] Find(string? name)
    {
        if (name is null) return [];
        var named = Parse(name)?.Labels;
        return Select(stream => stream.Text == name || (named is not null && stream.Parsed?.IsShownAs(named) == true));
    }

    /// <summary>Finds the entries of all streams that Loki may have given this name. It is for OTLP, where Loki's
    /// settings choose the labels.</summary>
    public int[] FindPossible(string name)
    {
        var named = Parse(name)?.Labels;
        if (named is null) return [];
        return Select(stream => stream.Parsed is null || OtlpStreams.MayBeNamed(stream.Parsed.Labels, named));
    }

    private static DoubtfulStream? Parse(string stream) => DoubtfulStream.Parse(Encoding.UTF8.GetBytes(stream));

    private int[] Select(Func<SentStream, bool> isNamed) =>
        [.. _streams.Where(isNamed).SelectMany(stream => stream.Places).Order()];

    private sealed record SentStream(string Text, DoubtfulStream? Parsed, int[] Places);
}
