using Weir.Node.Deliver.Store.Indexing;
using Weir.Node.Deliver.Store.Parts;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store;

/// <summary>Derives facts from the labels of the streams that a filter selects in some parts. It lists the streams only
/// if a result depends on them. Not thread-safe.</summary>
/// <param name="listStreams">May list more streams than those parts have.</param>
internal sealed class SelectedStreams(LogFilter filter, Func<IEnumerable<StreamRow>> listStreams)
{
    private bool? _isDecidedByLevelAndPod;
    private bool? _dependsOnPod;
    private bool? _isDecidedWithoutText;

    public HashSet<ulong> Sources => field ??= [.. listStreams().Select(stream => stream.SourceKey)];

    public RequiredTexts Required => field ??= RequiredTexts.Of(filter, ListLabelsForFields());

    /// <summary>Whether the filter can be evaluated from the counts by level and pod alone.</summary>
    public bool IsDecidedByLevelAndPod =>
        _isDecidedByLevelAndPod ??= !filter.ReadsText && ListLabelsForFields().All(filter.IsDecidedByLevelAndPod);

    /// <summary>Whether the filter distinguishes the lines of some streams by the pod in their metadata.</summary>
    public bool DependsOnPod => _dependsOnPod ??= ListLabelsForFields().Any(filter.DependsOnPod);

    /// <summary>Whether the filter can be evaluated from a summary of errors alone.</summary>
    public bool IsDecidedWithoutText => _isDecidedWithoutText ??= DecidesWithoutText();

    private IEnumerable<LabelSet> ListLabelsForFields() =>
        filter.Fields.Count == 0 ? [] : listStreams().Select(stream => stream.Labels);

    private bool DecidesWithoutText()
    {
        // The service of a line follows from its labels and its pod, and summaries have both.
        var others = filter with { Fields = [.. filter.Fields.Where(term => term.Name != "service")] };
        if (others.ReadsText) return false;
        return others.Fields.Count == 0 || listStreams().All(stream => others.IsDecidedByLevel(stream.Labels));
    }
}
