using Microsoft.AspNetCore.WebUtilities;
using Weir.Node.Operate.FilterCorrection;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.Requests;

/// <summary>The fields of the service list response that filter hints need.</summary>
internal sealed record KnownServices(IReadOnlyList<KnownService> Services);

/// <summary>The fields of the line counts response that filter hints need.</summary>
internal sealed record KnownLabels(IReadOnlyList<KnownLabel> Labels);

/// <summary>The part of a search result that hints need.</summary>
internal sealed record MatchingLines(IReadOnlyList<MatchingLine> Lines);

/// <summary>Prints suggested corrections for a filter. The command runs <see cref="FilterAdviser"/> itself.</summary>
internal static class FilterHints
{
    public const string ServicesPath = "/api/v1/services/status";
    public const string SearchPath = "/api/v1/logs";

    private const string NodesPath = "/api/v1/nodes";

    /// <summary>Whether a person reads stderr. Scripts get hints only for an empty result.</summary>
    public static bool IsInteractive(AdminClient client) =>
        client.Errors == Console.Error && !Console.IsErrorRedirected;

    /// <param name="command">Such as <c>logs</c>.</param>
    /// <param name="terms">The arguments of the filter.</param>
    /// <returns>Whether there was any advice.</returns>
    public static async Task<bool> PrintAsync(
        AdminClient client, string command, IEnumerable<string> terms, bool foundNothing, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(FilterAdviser.TimeMax);
        var evidence = new RemoteEvidence(client, hasNodeOption: command != "tail", timeout.Token);
        var adviser = new FilterAdviser(evidence) { FoundNothing = foundNothing, AlwaysChecksNames = true };
        var advice = await adviser.AdviseAsync(string.Join(' ', terms));
        if (advice is null) return false;
        var arguments = advice.Node is null ? advice.Terms : [.. advice.Terms, "--node", advice.Node];
        var remedy = arguments.Count > 0 ? $" Run {client.Screen.Suggest($"weir {command}", arguments)}." : "";
        (client.Screen with { Output = client.Errors }).WriteWrapped($"weir: {advice.Reason}{remedy}");
        return true;
    }

    /// <returns>Empty if the node does not answer in time.</returns>
    public static async Task<IReadOnlyList<KnownService>> ListServicesAsync(
        AdminClient client, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(FilterAdviser.TimeMax);
        var known = await FindAsync<KnownServices>(client, $"{ServicesPath}?brief=true", timeout.Token);
        return known?.Services ?? [];
    }

    /// <summary>Sends a GET request for the caller's tenant, which the suggested command will search. Returns null on
    /// failure.</summary>
    private static async Task<T?> FindAsync<T>(AdminClient client, string path, CancellationToken cancel)
        where T : class
    {
        var tenant = client.Screen.Caller.Tenant;
        if (tenant is not null) path = QueryHelpers.AddQueryString(path, "tenant", tenant);
        try
        {
            return await client.GetAsync<T>(path, cancel);
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or AdminRefusalException or HttpRequestException)
        {
            return null; // hints are optional, so ignore the failure
        }
    }

    private sealed class RemoteEvidence(AdminClient client, bool hasNodeOption, CancellationToken cancel)
        : IFilterEvidence
    {
        public Task<IReadOnlyList<KnownService>> ListServicesAsync() => FilterHints.ListServicesAsync(client, cancel);

        public async Task<IReadOnlyList<KnownLabel>> ListLabelsAsync() =>
            (await FindAsync<KnownLabels>(client, $"{SearchPath}/counts?spool=false", cancel))?.Labels ?? [];

        public async Task<MatchingLine?> FindLineAsync(string filter)
        {
            var path = $"{SearchPath}?limit=1&filter={Uri.EscapeDataString(filter)}";
            var found = await FindAsync<MatchingLines>(client, path, cancel);
            return found?.Lines is [var line, ..] ? line : null;
        }

        public async Task<bool> HasNodeAsync(string name)
        {
            var nodes = hasNodeOption ? await FindAsync<List<MemberView>>(client, NodesPath, cancel) : null;
            return nodes?.Exists(node => node.Name == name) == true;
        }
    }
}
