using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Formatting;

/// <summary>Returns the text of a configuration file for display. Each credential becomes three stars, and all other
/// text stays on its line.</summary>
public static class RedactedText
{
    public static string Of(SourceFile source) => source.IsSecret ? "" : source.Redacted.Show(0, source.Text.Length);
}
