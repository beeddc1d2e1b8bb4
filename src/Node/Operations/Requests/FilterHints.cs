using Microsoft.AspNetCore.WebUtilities;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Operations.Requests;

internal sealed record KnownService(
    string Name, IReadOnlyList<string> ContainerNames, string? Project = null, IReadOnlyList<string>? Filter = null);

/// <summary>The part of the list of services that hints need.</summary>
internal sealed record KnownServices(IReadOnlyList<KnownService> Services);

internal sealed record MatchingLine(string Line);

/// <summary>The part of a search result that hints need.</summary>
internal sealed record MatchingLines(IReadOnlyList<MatchingLine> Lines);

/// <summary>Explains the terms of a filter that are searched as text, but were probably meant to select.</summary>
internal static class FilterHints
{
    public const string ServicesPath = "/api/v1/services/status";
    public const string SearchPath = "/api/v1/logs";

    private const string NodesPath = "/api/v1/nodes";

    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(4);

    /// <summary>Whether a person reads stderr. Scripts get hints only for an empty result.</summary>
    public static bool IsInteractive(AdminClient client) =>
        client.Errors == Console.Error && !Console.IsErrorRedirected;

    /// <returns>A term of a filter.</returns>
    public static string CreateArgument(string name, string value) =>
        IsWord(value) ? $"{name}={value}" : $"{name}={LogFilter.Quote(value)}";

    /// <param name="command">Such as <c>logs</c>.</param>
    /// <param name="terms">The arguments of the filter.</param>
    public static async Task PrintAsync(AdminClient client, string command, string[] terms, CancellationToken cancel)
    {
        if (terms is [] or [['{', ..], ..]) return;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(TimeMax);
        var hasName = terms.Any(term => IsWord(term) || term.Split(':') is ["service" or "container" or "unit", _]);
        var services = hasName ? await ListServicesAsync(client, timeout.Token) : [];
        var corrections = new List<Correction?>();
        foreach (var term in terms)
            corrections.Add(await CorrectAsync(client, command, term, services, timeout.Token));
        var first = corrections.FindIndex(correction => correction is not null);
        if (first < 0) return;
        var arguments = CombineTerms([.. terms.Zip(corrections, (term, correction) => correction ?? new("", term))]);
        (client.Screen with { Output = client.Errors }).WriteWrapped(
            $"weir: {terms[first]} is searched as text. To select {corrections[first]!.Subject}, run "
            + $"{client.Screen.Suggest($"weir {command}", arguments)}.");
    }

    /// <returns>Empty if the node does not answer in time.</returns>
    public static async Task<IReadOnlyList<KnownService>> ListServicesAsync(
        AdminClient client, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(TimeMax);
        var known = await FindAsync<KnownServices>(client, $"{ServicesPath}?brief=true", timeout.Token);
        return known?.Services ?? [];
    }

    /// <summary>A line must match all terms, so two values for one field become alternatives.</summary>
    private static List<string> CombineTerms(List<Correction> corrections)
    {
        // The scope of one service would hide the others.
        var services = corrections.Where(correction => GetField(correction.Arguments[0]) == "service").ToList();
        var hasOneScope = services.DistinctBy(service => string.Join(' ', service.Scope)).Count() == 1;
        var terms = corrections
            .SelectMany(correction => correction.Arguments.Concat(hasOneScope ? correction.Scope : []));
        var combined = new List<string>();
        foreach (var term in terms.Distinct())
        {
            var field = GetField(term);
            var earlier = field is null ? -1 : combined.FindIndex(other => GetField(other) == field);
            if (earlier < 0) combined.Add(term);
            else combined[earlier] += $"|{term.Split('=')[1]}";
        }

        return combined;
    }

    /// <returns>Null unless the term is NAME=WORD, or has several words as alternatives.</returns>
    private static string? GetField(string term) =>
        term.Split('=') is [var name, var value] && IsWord(name) && name[0] != '-' && value.Split('|').All(IsWord)
            ? name : null;

    private static bool IsWord(string term) => term.Length > 0
        && term.All(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_' or '.' or '/' or '@');

    /// <summary>Suggests a field only if lines can have it. Which labels exist depends on the configuration.</summary>
    private static async Task<Correction?> CorrectAsync(
        AdminClient client, string command, string term, IReadOnlyList<KnownService> services, CancellationToken cancel)
    {
        if (term.Split(':') is not [var field, var value] || !IsWord(value)) return FindService(term, services);
        var byField = new Correction("by a field", CreateArgument(field, value));
        switch (field)
        {
            case "level":
                return SelectsLevel(byField.Arguments[0]) ? byField : null;
            case "service":
                return FindService(value, services);
            case "container" or "unit":
                return await HasLineAsync() ? byField : FindService(value, services);
            case "host":
                if (await HasLineAsync()) return byField;
                var nodes = command == "tail" ? null : await FindAsync<List<MemberView>>(client, NodesPath, cancel);
                return nodes?.Exists(node => node.Name == value) == true ? new("the node", "--node", value) : null;
            case "status":
                return await HasLineAsync() ? byField : null;
            default:
                return null;
        }

        async Task<bool> HasLineAsync()
        {
            var path = $"{SearchPath}?limit=1&filter={Uri.EscapeDataString(byField.Arguments[0])}";
            return (await FindAsync<MatchingLines>(client, path, cancel))?.Lines?.Count > 0;
        }
    }

    private static bool SelectsLevel(string text)
    {
        try
        {
            return LogFilter.Parse(text).Levels != LogFilter.AllLevels;
        }
        catch (LogQlException)
        {
            return false;
        }
    }

    private static Correction? FindService(string term, IReadOnlyList<KnownService> services)
    {
        var named = services.FirstOrDefault(service => service.Name == term || service.Name == $"{term}.service");
        if (named is not null) return new Correction("the service", CreateArgument("service", named.Name));
        var scoped = services.FirstOrDefault(service => $"{service.Project}/{service.Name}" == term);
        if (scoped is not null) return SelectService("the service", scoped);
        // The lines of a container need not have a container label, but they always have a service.
        var owner = services.FirstOrDefault(service => service.ContainerNames.Contains(term));
        return owner is null ? null : SelectService("that container's service", owner);
    }

    private static Correction SelectService(string subject, KnownService service) =>
        new(subject, CreateArgument("service", service.Name)) { Scope = [.. service.Filter?.Skip(1) ?? []] };

    /// <summary>Asks within the caller's tenant, where the suggested command will search.</summary>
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
            return null; // the result does not depend on a hint
        }
    }

    private sealed record Correction(string Subject, params string[] Arguments)
    {
        /// <summary>Terms that exclude other services with the same name.</summary>
        public string[] Scope { get; init; } = [];
    }
}
