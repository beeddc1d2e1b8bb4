namespace Weir.Routing.Pipeline.Discovery;

/// <summary>Marks the discovery targets of stopped containers with an internal label. Such a container is a target only
/// so that its log is read, and its address may belong to another container by now.</summary>
/// <remarks>Alloy has no such targets, so the marker label must not appear in the labels of any data.</remarks>
internal static class StoppedTargets
{
    public const string Label = "__weir_stopped__";

    public static bool IsMarked(IReadOnlyDictionary<string, string> target) => target.ContainsKey(Label);

    public static IReadOnlyDictionary<string, string> Mark(IReadOnlyDictionary<string, string> target) =>
        new Dictionary<string, string>(target, StringComparer.Ordinal) { [Label] = "true" };

    public static IReadOnlyDictionary<string, string> Unmark(IReadOnlyDictionary<string, string> target) =>
        IsMarked(target) ? target.Where(label => label.Key != Label).ToDictionary(StringComparer.Ordinal) : target;

    /// <summary>Sorts the targets of stopped containers first, and removes their marker label. In a lookup table where
    /// later targets overwrite earlier ones, running containers then win.</summary>
    public static IEnumerable<IReadOnlyDictionary<string, string>> PreferRunning(
        IEnumerable<IReadOnlyDictionary<string, string>> targets) => targets.OrderByDescending(IsMarked).Select(Unmark);
}
