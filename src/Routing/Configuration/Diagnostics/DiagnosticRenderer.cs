using System.Text;

namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>Renders diagnostics for a terminal: the location and message, the offending line with carets below it, and
/// a hint. Secrets in the line are masked.</summary>
public static class DiagnosticRenderer
{
    // The maximum length of a quoted source line. A minified line would scroll the message out of sight.
    private const int ExcerptMax = 160;

    /// <summary>Renders all diagnostics, sorted by location and separated by blank lines. Returns "" if there are
    /// none.</summary>
    public static string Render(DiagnosticBag diagnostics)
    {
        var text = new StringBuilder();
        foreach (var diagnostic in diagnostics.Sorted())
        {
            if (text.Length > 0) text.Append('\n');
            Append(text, diagnostic);
        }
        return text.ToString();
    }

    /// <summary>Renders one diagnostic, ending with a newline.</summary>
    public static string Render(Diagnostic diagnostic)
    {
        var text = new StringBuilder();
        Append(text, diagnostic);
        return text.ToString();
    }

    private static void Append(StringBuilder text, Diagnostic diagnostic)
    {
        var place = diagnostic.Place;
        var severity = diagnostic.Severity == DiagnosticSeverity.Error ? "error" : "warning";
        text.Append(place.ToString()).Append(": ").Append(severity).Append(": ").Append(diagnostic.Message);
        if (diagnostic.Code != Diagnostic.Invalid) text.Append(" [").Append(diagnostic.Code).Append(']');
        text.Append('\n');
        if (!place.Source.IsSecret) AppendExcerpt(text, place);
        if (diagnostic.Hint is not null) text.Append("hint: ").Append(diagnostic.Hint).Append('\n');
        foreach (var line in diagnostic.Example?.Split('\n') ?? []) text.Append("    ").Append(line).Append('\n');
    }

    private static void AppendExcerpt(StringBuilder text, SourcePlace place)
    {
        var line = place.Source.Redacted.ShowLine(place.Line);
        var column = Math.Min(place.Column - 1, line.Length);
        var first = column < ExcerptMax ? 0 : column - ExcerptMax / 2;
        var shown = line.AsSpan(first, Math.Min(ExcerptMax, line.Length - first));
        var number = place.Line.ToString(System.Globalization.CultureInfo.InvariantCulture);
        text.Append(number).Append(" | ");
        foreach (var character in shown) text.Append(char.IsControl(character) && character != '\t' ? '?' : character);
        text.Append('\n').Append(' ', number.Length).Append(" | ");
        // Tabs are copied, so that the carets line up whatever width the terminal gives a tab.
        foreach (var character in shown[..Math.Min(column - first, shown.Length)])
            text.Append(character == '\t' ? '\t' : ' ');
        text.Append('^', Math.Clamp(place.Length, 1, Math.Max(1, shown.Length - (column - first)))).Append('\n');
    }
}
