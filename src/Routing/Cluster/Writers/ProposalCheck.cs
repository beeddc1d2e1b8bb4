using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Validates a host's proposal, none of whose numbers is trusted to be in range.</summary>
internal static class ProposalCheck
{
    public static Refusal Undemanded { get; } = Refusals.OfMalformed("no_demand", "data that it did not request");

    /// <param name="proposal">Null if the call began with another message.</param>
    /// <returns>Null if the proposal is valid and within the limits.</returns>
    public static Refusal? FindFault(Proposal? proposal)
    {
        if (proposal is null) return Undemanded;
        if (Refusals.OfProtocol(proposal.Protocol) is { } newer) return newer;
        var fragments = proposal.Fragments;
        if (fragments.Count == 0 || !fragments.All(IsPossible)
            || fragments.Zip(fragments.Skip(1)).Any(pair => pair.First.Id >= pair.Second.Id))
            return Refusals.OfMalformed("malformed", "a proposal with invalid values");
        var longest = Math.Max(proposal.Tenant.Length, Math.Max(proposal.Destination.Length, proposal.Endpoint.Length));
        return fragments.Count > OfferLimits.FragmentsMax || longest > OfferLimits.NameLengthMax
            || fragments.Sum(one => (long)Math.Max(one.Length, one.Contents.UncompressedLength)) > OfferLimits.BytesMax
            ? Refusals.OfMalformed("too_large", "an offer that exceeds the size limits") : null;
    }

    private static bool IsPossible(ProposedFragment fragment) =>
        fragment is { Length: > 0, Contents: { UncompressedLength: >= 0, Entries: >= 0, LineBytes: >= 0 } contents }
        && contents.Entries <= contents.UncompressedLength && contents.LineBytes <= contents.UncompressedLength;
}
