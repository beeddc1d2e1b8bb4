using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Finds the nodes whose release lacks a feature that the fleet uses.</summary>
internal static class OlderMembers
{
    private const int NamesMax = 5;

    public static Fault? FindWithoutRevocation(IEnumerable<KnownWriter> writers) =>
        writers.FirstOrDefault(one => one is { IsForgotten: false, SupportsTokens: false }) is { } older
            ? FleetFaults.OlderWriter.Create(older.Name).With("id", older.Id) : null;

    public static Fault? FindWithoutPolicies(IEnumerable<Member> members) =>
        members.Where(member => member is { IsLive: true, State.AppliesPolicies: false }).ToList() is [_, ..] older
            ? FleetFaults.OlderHosts.Create(string.Join(", ", older.Take(NamesMax).Select(one => one.State.Name)))
                .WithPositive("others", older.Count - NamesMax) with { Since = older.Min(member => member.StartedAt) }
            : null;
}
