using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>The outcome of the entries of one request of a push (a <see cref="PushPart"/>). Entries that it does not
/// list are stored.</summary>
internal sealed record Conclusion
{
    public static readonly Conclusion Stored = new();

    public IReadOnlyList<RejectedEntries> Rejected { get; init; } = [];

    public IReadOnlyList<EntryOrigin> Unverified { get; init; } = [];

    /// <summary>Groups of entries that are composed again, and take the place of the part.</summary>
    public IReadOnlyList<List<Fragment>> Resent { get; init; } = [];

    /// <summary>New requests for rejected entries that the endpoint certainly lacks, such as lines that go to a time
    /// shard. They are sent after the other parts of the push, except postponed ones.</summary>
    public IReadOnlyList<PushRequest> Redirected { get; init; } = [];

    /// <summary>Creates the conclusion of a search from the entries that it has rejected.</summary>
    public static Conclusion From(PushEntries entries) => new() { Rejected = entries.ListRefused() };

    /// <summary>Rejects all entries. Fragments of the queue are not decoded for that.</summary>
    public static Conclusion Reject(PushRequest request, Settlement settled, EntryDecoder decode)
    {
        var rejected = new List<RejectedEntries>();
        foreach (var fragment in request.Fragments)
        {
            // Decode a composed fragment, because its entries can belong to several ledger accounts.
            var entries = fragment is ComposedFragment ? decode([fragment]) : null;
            entries?.Refuse(entries.All, settled);
            rejected.AddRange(entries?.ListRefused() ?? [new RejectedEntries(fragment, settled.ToRejection())]);
        }

        return new Conclusion { Rejected = rejected };
    }

    /// <returns>Null unless the request was too large and has several fragments.</returns>
    public static Conclusion? TryHalve(PushRequest request, in Settlement settled)
    {
        var half = request.Fragments.Count / 2;
        if (half == 0 || settled.Verdict != Verdict.TooLarge || settled.Rest is not null) return null;
        return new Conclusion { Resent = [request.Fragments[..half], request.Fragments[half..]] };
    }
}
