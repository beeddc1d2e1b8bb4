using Weir.Node.Collect.Sources.Syslog;
using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Reads and compares the arguments of log sources by name, such as <c>forward_to</c>, whatever the type of
/// the source's options is.</summary>
internal static class SourceArguments
{
    private static readonly string[] Replayed = ["forward_to", "targets", "file_match", "labels", "relabel_rules"];

    public static T? Find<T>(object options, string name)
        where T : class => RecordSchema.Of(options.GetType()).Arguments.GetValueOrDefault(name)?.Get(options) as T;

    /// <summary>Lists the changed arguments whose effect a replay cannot show, such as <c>encoding</c>.</summary>
    public static IEnumerable<string> ListOtherChanges(object before, object after) =>
        RecordSchema.Of(before.GetType()).Slots
            .Where(slot => !Replayed.Contains(slot.Name) && !AreAlike(slot.Get(before), slot.Get(after)))
            .Select(slot => slot.Name);

    private static bool AreAlike(object? before, object? after) =>
        before is IReadOnlyList<ListenerOptions> old && after is IReadOnlyList<ListenerOptions> next
            ? old.Count == next.Count && !old.Zip(next, ListOtherChanges).Any(changes => changes.Any())
            : OptionEquality.AreEqual(before, after);
}
