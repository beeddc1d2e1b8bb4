using System.Text;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Records what a <see cref="LineSearch"/> has established about the lines of a request: which rejected lines
/// are certainly absent from Loki, and which of the other lines are not proven to be stored. Lines are indexes in
/// <see cref="PushEntries"/>.</summary>
internal sealed class LateLines(ComposedRequest request, Doubt doubt, PushEntries entries, LokiLookup lookup)
{
    private readonly HashSet<int> _absent = [];
    private readonly HashSet<int> _proven = [];
    private readonly HashSet<int> _unverified = [];
    private Doubt _doubt = doubt;

    /// <summary>Whether the request has only one stream, in a single element of the push message. Loki then compares
    /// all its entries with the same time limit.</summary>
    public bool IsOneElement => request.Own is not null;

    /// <summary>Whether an earlier attempt may have reached Loki, whatever a lookup has found since.</summary>
    public bool HasDoubt => _doubt != Doubt.None;

    public static int Hash(string stream) => StreamElement.Hash(Encoding.UTF8.GetBytes(stream));

    /// <summary>Records whether an earlier attempt may have stored lines. Call it after each response of the search. If
    /// that is possible for some lines, it is assumed for all lines of the request.</summary>
    public void NoteDoubt(in Settlement settled)
    {
        var combined = PushPart.Combine(_doubt, settled);
        if (combined > _doubt) _doubt = combined;
    }

    /// <summary>Marks lines as undelivered after Loki rejected them as too far behind. Loki returns the same error for
    /// a line that it already has, so lines that an earlier attempt may have stored are unconfirmed.</summary>
    public void RefuseRejected(int[] lines, in Settlement settled) => Refuse(lines, settled, IsAbsent);

    /// <summary>Puts the rejected lines in doubt that will be retried, and that an earlier attempt may have
    /// stored.</summary>
    public void KeepDoubt()
    {
        foreach (var line in HasDoubt ? entries.ListRefusedPlaces() : [])
        {
            var why = entries.GetRejection(line);
            if (!why.KeepsDoubt || IsAbsent(entries[line])) continue;
            entries.Readmit([line]);
            entries.Refuse([line], why with { IsInDoubt = true });
        }
    }

    /// <summary>Marks the lines of a rejected stream that a query has not found as undelivered. Lines about which the
    /// query could not tell are marked as unconfirmed.</summary>
    public void RefuseMissing(LinePresence lines, in Settlement settled)
    {
        Refuse(lines.Absent, settled, isAbsent: _ => true);
        Refuse(lines.Unknown, settled, isAbsent: _ => false);
    }

    /// <summary>Records that Loki has rejected a line as too far behind, and certainly lacks it.</summary>
    public void NoteAbsent(int line) => _absent.Add(line);

    public void ForgetAbsent(int[] lines) => _absent.ExceptWith(lines);

    public void NoteProven(IEnumerable<int> lines) => _proven.UnionWith(lines);

    public void NoteUnverified(int[] lines) => _unverified.UnionWith(lines);

    /// <summary>Lists the lines that may go to a time shard. Only absent lines may, because Loki cannot remove
    /// duplicates across streams.</summary>
    public int[] ListShardable() => [.. _absent.Where(line => !TimeShards.IsFinal(entries[line].Stream)).Order()];

    /// <param name="stored">The lines that count as delivered.</param>
    public int[] ListUnverified(int[] stored)
    {
        var mayHideError = request.Departure?.MayHideError ?? true;
        var atRisk = request.Streams
            .Where(stream => request.Own is null ? stream.IsLate || stream.IsFast : mayHideError)
            .Select(stream => stream.Hash).ToHashSet();
        var unproven = entries.ByStream(stored).Where(lines => atRisk.Contains(Hash(entries[lines[0]].Stream)))
            .SelectMany(lines => lines).Except(_proven);
        return [.. unproven.Union(stored.Where(_unverified.Contains))];
    }

    private bool IsAbsent(PushEntry entry) =>
        _doubt == Doubt.None || (_doubt == Doubt.NotFound && lookup.IsVisible(entry.Timestamp));

    private void Refuse(int[] lines, in Settlement settled, Func<PushEntry, bool> isAbsent)
    {
        var (absent, unconfirmed) = entries.Separate(entries.NotRefused(lines), isAbsent);
        _absent.UnionWith(absent);
        entries.Refuse(absent, settled);
        entries.Refuse(unconfirmed, settled.AsUnconfirmed());
    }
}
