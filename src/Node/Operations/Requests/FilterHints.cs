using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operations.Requests;

internal sealed record KnownService(string Name, IReadOnlyList<string> ContainerNames);

/// <summary>The part of the list of services that hints need.</summary>
internal sealed record KnownServices(IReadOnlyList<KnownService> Services);

/// <summary>Explains the terms of a filter that are searched as text, but were probably meant to select.</summary>
internal static class FilterHints
{
    public const string ServicesPath = "/api/v1/services/status";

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
        var services = terms.Any(IsWord) ? await ListServicesAsync(client, cancel) : [];
        var corrections = terms.Select(term => Correct(term, services)).ToList();
        var first = corrections.FindIndex(correction => correction is not null);
        if (first < 0) return;
        var arguments = terms.Zip(corrections, (term, correction) => correction?.Argument ?? term);
        (client.Screen with { Output = client.Errors }).WriteWrapped(
            $"weir: {terms[first]} is searched as text. To select {corrections[first]!.Subject}, run "
            + $"{client.Screen.Suggest($"weir {command}", arguments)}.");
    }

    private static bool IsWord(string term) =>
        term.Length > 0 && term.All(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_' or '.' or '/');

    private static Correction? Correct(string term, IReadOnlyList<KnownService> services)
    {
        var parts = term.Split(':');
        if (parts is ["level" or "service" or "container" or "host" or "unit" or "status", var value] && IsWord(value))
            return new Correction("by a field", CreateArgument(parts[0], value));
        var named = services.FirstOrDefault(service => service.Name == term || service.Name == $"{term}.service");
        if (named is not null) return new Correction("the service", CreateArgument("service", named.Name));
        // The lines of a container need not have a container label, but they always have a service.
        var owner = services.FirstOrDefault(service => service.ContainerNames.Contains(term));
        return owner is null ? null : new Correction("that container's service", CreateArgument("service", owner.Name));
    }

    private static async Task<IReadOnlyList<KnownService>> ListServicesAsync(
        AdminClient client, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(TimeMax);
        try
        {
            return (await client.GetAsync<KnownServices>($"{ServicesPath}?brief=true", timeout.Token)).Services ?? [];
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or AdminRefusalException or HttpRequestException)
        {
            return []; // the result does not depend on a hint
        }
    }

    private sealed record Correction(string Subject, string Argument);
}
