namespace Weir.Routing.Pipeline.Discovery;

/// <summary>Compares targets by their labels, in any order.</summary>
internal sealed class TargetEquality : IEqualityComparer<IReadOnlyDictionary<string, string>>
{
    public static readonly TargetEquality Instance = new();

    public bool Equals(IReadOnlyDictionary<string, string>? x, IReadOnlyDictionary<string, string>? y)
    {
        if (ReferenceEquals(x, y)) return true;
        if (x is null || y is null || x.Count != y.Count) return false;
        foreach (var (name, value) in x)
            if (!y.TryGetValue(name, out var other) || other != value) return false;
        return true;
    }

    public int GetHashCode(IReadOnlyDictionary<string, string> target)
    {
        var hash = 0;
        foreach (var (name, value) in target) hash += StringComparer.Ordinal.GetHashCode(value) ^ name.Length;
        return hash;
    }
}
