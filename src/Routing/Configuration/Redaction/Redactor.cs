using System.Reflection;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Promtail;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>Decides which characters of a configuration text are hidden. All output gets the result through
/// <see cref="SourceFile.Redacted"/>.</summary>
internal static class Redactor
{
    /// <summary>A text that is embedded in more strings than this is hidden completely.</summary>
    private const int NestingMax = 4;

    // Lazy, so that a node that never shows its configuration never builds the schemas.
    private static Lazy<DisplaySchema> _alloy = new(() => DisplaySchema.ForAlloy(typeof(Redactor).Assembly));
    private static Lazy<DisplaySchema> _yaml = new(YamlSchema.Create);

    /// <summary>Adds the blocks of the program's assembly, and the records that it reads from YAML.</summary>
    public static void Extend(Assembly program, Type probeModule, Type tenant)
    {
        _alloy = new(() => DisplaySchema.ForAlloy(typeof(Redactor).Assembly, program));
        _yaml = new(() => YamlSchema.Create(probeModule, tenant));
    }

    /// <returns>A flag for each character.</returns>
    public static bool[] FindHidden(SourceFile file) => FindHidden(file.Text, PromtailFile.IsLikely(file));

    /// <param name="nesting">The number of strings that the text is embedded in.</param>
    /// <returns>A flag for each character.</returns>
    public static bool[] FindHidden(string source, bool isYaml, int nesting = 0)
    {
        var text = new MarkedText(source);
        if (nesting > NestingMax || source.Length > SourceFile.LengthMax) text.Hide(0, source.Length);
        else if (isYaml) new YamlRedactor(text, _yaml.Value).Mark();
        else new AlloyRedactor(text, _alloy.Value, nesting).Mark();
        return text.Finish();
    }
}
