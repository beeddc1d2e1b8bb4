using Weir.Routing.Expressions.Templates;

namespace Weir.Routing.Expressions.LogQl.Hints;

/// <summary>Finds the labels that the stages of a query read.</summary>
internal static class UsedLabels
{
    /// <returns>Null if a template reads all labels.</returns>
    public static List<string>? Find(IEnumerable<LogStage> stages)
    {
        var names = new List<string>();
        return stages.All(stage => TryAdd(stage, names)) ? names : null;
    }

    private static bool TryAdd(LogStage stage, List<string> names)
    {
        switch (stage)
        {
            case LabelFilterStage filter:
                names.AddRange(FindInFilter(filter.Filter));
                return true;
            case UnwrapStage unwrap:
                names.Add(unwrap.Label);
                return true;
            case LineFormatStage format:
                return TryAdd(format.Parts, format.Template, names);
            case LabelFormatStage formats:
                return formats.Labels.All(format => TryAdd(format.Parts, format.Template, names));
            default:
                // These stages add no labels to the list. A matcher in keep or drop does read a label, but only to
                // decide whether to remove that same label, so the result matters only if the label is used elsewhere.
                return stage is LineFilterStage or JsonLineStage or LogfmtLineStage or UnpackStage
                    or DecolorizeLineStage or RegexpCaptureStage or PatternCaptureStage or LabelListStage;
        }
    }

    private static bool TryAdd(IReadOnlyList<string> parts, GoTemplate? template, List<string> names)
    {
        var used = template is null ? parts.Where((_, i) => i % 2 == 1) : template.UsedNames;
        names.AddRange(used ?? []);
        return used is not null;
    }

    private static IEnumerable<string> FindInFilter(LabelFilter filter) => filter switch
    {
        BothFilter both => FindInFilter(both.Left).Concat(FindInFilter(both.Right)),
        EitherFilter either => FindInFilter(either.Left).Concat(FindInFilter(either.Right)),
        TextFilter text => [text.Matcher.Name],
        NumberFilter number => [number.Label],
        AddressFilter address => [address.Label],
        _ => [],
    };
}
