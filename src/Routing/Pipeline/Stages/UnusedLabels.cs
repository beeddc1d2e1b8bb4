namespace Weir.Routing.Pipeline.Stages;

/// <summary>Finds labels that need not be set, because a later stage removes them before any stage reads them.
/// Pipelines from Promtail do that with the nine labels of <c>geoip</c>, and each value would cost a label
/// set.</summary>
internal static class UnusedLabels
{
    /// <param name="later">The stages after the one that sets the label, in the same block.</param>
    public static bool IsUnused(string label, IEnumerable<IStageOptions> later)
    {
        foreach (var stage in later)
        {
            if (Removes(stage, label)) return true;
            if (!IgnoresLabels(stage)) return false;
        }

        return false;
    }

    private static bool Removes(IStageOptions stage, string label) => stage switch
    {
        LabelDropOptions drop => drop.Values.Contains(label),
        LabelKeepOptions keep => !keep.Values.Contains(label),
        _ => false,
    };

    /// <summary>Whether a stage never reads an entry's current labels. These stages see only the labels that the entry
    /// arrived with, as extracted values.</summary>
    private static bool IgnoresLabels(IStageOptions stage) => stage
        is JsonOptions or LogfmtOptions or RegexOptions or PatternOptions or GeoIpOptions
        or TemplateOptions or ReplaceOptions or OutputOptions or DecolorizeOptions or DropOptions
        or LabelsOptions or StaticLabelsOptions or LabelDropOptions or LabelKeepOptions
        or TenantStageOptions { Label.Length: 0 };
}
