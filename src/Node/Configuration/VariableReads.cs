using System.Collections.Concurrent;

namespace Weir.Node.Configuration;

/// <summary>Gives one configuration its environment, and records which variables it has read. Its text cannot show
/// that, because of comments, computed names and remote modules. Any thread.</summary>
internal sealed class VariableReads(Func<string, string?> environment)
{
    // Only variables that are set, which limits the size.
    private readonly ConcurrentDictionary<string, bool> _names = new();

    public string? Read(string name)
    {
        var value = environment(name);
        if (value is not null) _names.TryAdd(name, true);
        return value;
    }

    public bool Contains(string name) => _names.ContainsKey(name);
}
