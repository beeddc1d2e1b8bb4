using Weir.Node.Operate.Requests;

namespace Weir.Node.Operate.Search;

/// <summary>Names services in the output of a command: as SCOPE/NAME if several scopes use the name.</summary>
internal sealed class ServiceNames
{
    /// <summary>Limits the tracked names, because <c>--follow</c> can run for weeks. Further names are printed without
    /// their scope.</summary>
    private const int NamesMax = 10_000;

    private readonly Dictionary<string, string> _firstScopes = [];
    private readonly HashSet<string> _shared = [];

    /// <summary>Adds all services that the node knows, because another service with the same name may not appear in the
    /// output.</summary>
    public async Task AddListedAsync(AdminClient client, CancellationToken cancel)
    {
        foreach (var service in await FilterHints.ListServicesAsync(client, cancel)) Add(service.Name, service.Project);
    }

    public void Add(string name, string? scope)
    {
        if (string.IsNullOrEmpty(scope)) return;
        if (_firstScopes.Count < NamesMax) _firstScopes.TryAdd(name, scope);
        if (_firstScopes.GetValueOrDefault(name, scope) != scope) _shared.Add(name);
    }

    public bool NeedsScope(string name, string? scope) => scope is not null && _shared.Contains(name);

    public string Format(string name, string? scope) => NeedsScope(name, scope) ? $"{scope}/{name}" : name;
}
