using System.Collections.Concurrent;

namespace Weir.Node.Operate.Configuration;

/// <summary>Reads environment variables for one configuration, and records which ones were read. The text alone cannot
/// show that, because of comments, computed names and remote modules. Thread-safe.</summary>
internal sealed class VariableReads(Func<string, string?> environment)
{
    // The names that were read. Only variables that are set are recorded, which limits the size.
    private readonly ConcurrentDictionary<string, bool> _names = new();

    public string? Read(string name)
    {
        var value = environment(name);
        if (value is not null) _names.TryAdd(name, true);
        return value;
    }

    public bool Contains(string name) => _names.ContainsKey(name);
}
