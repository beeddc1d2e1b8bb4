using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Formatting;

/// <summary>The text of a configuration file as it may be shown: each credential is three stars, all else stays on its
/// line.</summary>
public static class RedactedText
{
    public static string Of(SourceFile source) => source.IsSecret ? "" : source.Redacted.Show(0, source.Text.Length);
}
