using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>How bad a diagnostic is.</summary>
public enum DiagnosticSeverity
{
    /// <summary>The configuration works, but likely not as meant.</summary>
    Warning,

    /// <summary>The configuration is refused.</summary>
    Error,
}

/// <summary>One mistake in a configuration: where, what, and what to do about it. Never holds a secret's
/// value.</summary>
/// <param name="Severity">Error or warning.</param>
/// <param name="Place">The characters at fault.</param>
/// <param name="Message">What is wrong, in lower case and without a full stop.</param>
/// <param name="Hint">The remedy, or null when there is nothing to add.</param>
public sealed record Diagnostic(DiagnosticSeverity Severity, SourcePlace Place, string Message, string? Hint = null)
{
    /// <summary>The code of diagnostics that have none of their own.</summary>
    public const string Invalid = "invalid";

    /// <summary>What is wrong, without the hidden text of the place or the credentials of a quoted URL.</summary>
    public string Message { get => EmbeddedUrls.Redact(Redact(field)); init; } = Message;

    /// <summary>The remedy, without the hidden text of the place; null when there is nothing to add.</summary>
    public string? Hint { get => field is null ? null : Redact(field); init; } = Hint;

    /// <summary>Names the kind of mistake in a word that stays the same over versions: <c>missing-comma</c>.</summary>
    public string Code { get; init; } = Invalid;

    /// <summary>Replaces the hint for a Promtail file; null if the hint fits both syntaxes.</summary>
    internal string? PromtailHint { get => field is null ? null : Redact(field); init; }

    /// <summary>Lines of a configuration that do what the hint says; null for none.</summary>
    internal string? Example { get; init; }

    /// <summary>The same mistake before its message named an instance of its module; null if it names none.</summary>
    internal Diagnostic? WithoutInstance { get; private init; }

    /// <summary>Appends the instance of the module to the message, unless it already names one.</summary>
    internal Diagnostic WithInstance(string suffix) => suffix.Length == 0 || WithoutInstance is not null
        ? this : this with { Message = Message + suffix, WithoutInstance = this };

    /// <summary>One line: <c>file:line:column: error: message (hint)</c>.</summary>
    public override string ToString()
    {
        var severity = Severity == DiagnosticSeverity.Error ? "error" : "warning";
        return Hint is null ? $"{Place}: {severity}: {Message}" : $"{Place}: {severity}: {Message} ({Hint})";
    }

    // When it is read, because the redactor runs the parser that creates diagnostics.
    private string Redact(string text) => Place.Length == 0 ? text : Place.Source.Redacted.ShowMessage(text, Place);
}
