using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>The rule for names of labels, shared by the stages that set them.</summary>
internal static class LabelNames
{
    /// <summary>Reports an empty label name. Any other text is accepted, as in Alloy since 1.11. A separate check,
    /// <c>LabelNameCheck</c>, warns about names that Loki rejects.</summary>
    public static void Check(string argument, IEnumerable<string> names, OptionProblems problems)
    {
        if (names.Contains("")) problems.Add(argument, "a label needs a name", "write one before the =");
    }
}
