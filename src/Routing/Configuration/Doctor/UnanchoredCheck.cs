using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds <c>firstline</c> patterns of <c>stage.multiline</c> that also match in the middle of a
/// line.</summary>
internal sealed class UnanchoredCheck : IConfigurationCheck
{
    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var stage in configuration.Bodies)
        {
            if (stage.Name != "stage.multiline" || !stage.Gives("firstline")) continue;
            var pattern = stage.Text("firstline");
            // A pattern is unanchored if it can still match after an arbitrary first character.
            if (pattern.Length == 0 || pattern.Contains("(?m", StringComparison.Ordinal)
                || !PatternReach.CanMatch($"(?s:.)(?:{pattern})(?s:.*)", isAnchored: true)) continue;
            findings.Add("regex-unanchored", stage.PlaceOf("firstline"),
                "this pattern is not anchored, so a match anywhere in a line starts a new entry",
                $"begin it with ^: `^{(pattern.Contains('|', StringComparison.Ordinal) ? $"({pattern})" : pattern)}`");
        }
    }
}
