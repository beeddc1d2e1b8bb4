namespace Weir.Routing.Pipeline.Discovery;

/// <summary>Marks the targets of a container that does not run, and is a target only so that its log is read. Its
/// address may belong to another container by now.</summary>
/// <remarks>Alloy has no such targets, so the mark must not show in the labels of any data.</remarks>
internal static class StoppedTargets
{
    public const string Label = "__weir_stopped__";

    public static bool IsMarked(IReadOnlyDictionary<string, string> target) => target.ContainsKey(Label);

    public static IReadOnlyDictionary<string, string> Mark(IReadOnlyDictionary<string, string> target) =>
        new Dictionary<string, string>(target, StringComparer.Ordinal) { [Label] = "true" };

    public static IReadOnlyDictionary<string, string> Unmark(IReadOnlyDictionary<string, string> target) =>
        IsMarked(target) ? target.Where(label => label.Key != Label).ToDictionary(StringComparer.Ordinal) : target;

    /// <summary>Prepares targets for a table in which the last one with a key wins: running containers come last, and
    /// no target has the mark.</summary>
    public static IEnumerable<IReadOnlyDictionary<string, string>> PreferRunning(
        IEnumerable<IReadOnlyDictionary<string, string>> targets) => targets.OrderByDescending(IsMarked).Select(Unmark);
}
