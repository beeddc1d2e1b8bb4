namespace Weir.Node.Operate.FilterCorrection;

internal sealed record KnownService(
    string Name, IReadOnlyList<string> ContainerNames, string? Project = null, IReadOnlyList<string>? Filter = null);

internal sealed record KnownLabel(string Name, string Value);

internal sealed record MatchingLine(string Service, IReadOnlyDictionary<string, string> Labels);

/// <summary>Looks up the services, labels, lines and nodes that a filter's author can see, to confirm a correction. A
/// lookup that fails or times out finds nothing.</summary>
internal interface IFilterEvidence
{
    Task<IReadOnlyList<KnownService>> ListServicesAsync();

    /// <summary>The most frequent label values of stored lines.</summary>
    Task<IReadOnlyList<KnownLabel>> ListLabelsAsync();

    Task<MatchingLine?> FindLineAsync(string filter);

    Task<bool> HasNodeAsync(string name);
}
