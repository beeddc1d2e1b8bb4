using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>The severity of a diagnostic.</summary>
public enum DiagnosticSeverity
{
    /// <summary>The configuration loads, but probably does not work as intended.</summary>
    Warning,

    /// <summary>The configuration is rejected.</summary>
    Error,
}

/// <summary>An error or warning about a configuration, with its location and remedy. It never contains a secret's
/// value.</summary>
/// <param name="Place">The offending characters.</param>
/// <param name="Message">What is wrong, in lower case and without a full stop.</param>
/// <param name="Hint">The remedy, or null when there is nothing to add.</param>
public sealed record Diagnostic(DiagnosticSeverity Severity, SourcePlace Place, string Message, string? Hint = null)
{
    /// <summary>The code of diagnostics that have no specific code.</summary>
    public const string Invalid = "invalid";

    /// <summary>The code of warnings about settings that do not have the intended effect.</summary>
    public const string NoEffect = "no-effect";

    /// <summary>The code of settings with which a component cannot work. A start only warns of them, so that the other
    /// components run, as they do in Promtail and Alloy. For a check or a reload, they are errors.</summary>
    public const string Unusable = "unusable";

    /// <summary>The message, with secrets from the source text and credentials in quoted URLs masked.</summary>
    public string Message { get => EmbeddedUrls.Redact(Redact(field)); init; } = Message;

    /// <summary>The remedy, with secrets from the source text masked; null if there is none.</summary>
    public string? Hint { get => field is null ? null : Redact(field); init; } = Hint;

    /// <summary>A stable identifier of the kind of mistake, such as <c>missing-comma</c>.</summary>
    public string Code { get; init; } = Invalid;

    /// <summary>Replaces the hint for a Promtail file; null if the hint fits both syntaxes.</summary>
    internal string? PromtailHint { get => field is null ? null : Redact(field); init; }

    /// <summary>Example configuration lines that apply the hint; null if there are none.</summary>
    internal string? Example { get; init; }

    /// <summary>The same diagnostic without the module instance in its message; null if the message names no
    /// instance.</summary>
    internal Diagnostic? WithoutInstance { get; private init; }

    /// <summary>Appends the instance of the module to the message, unless it already names one.</summary>
    internal Diagnostic WithInstance(string suffix) => suffix.Length == 0 || WithoutInstance is not null
        ? this : this with { Message = Message + suffix, WithoutInstance = this };

    /// <summary>Returns this diagnostic as a check or a reload reports it.</summary>
    public Diagnostic ToStrict() => Code == Unusable ? this with { Severity = DiagnosticSeverity.Error } : this;

    /// <summary>One line: <c>file:line:column: error: message (hint)</c>.</summary>
    public override string ToString()
    {
        var severity = Severity == DiagnosticSeverity.Error ? "error" : "warning";
        return Hint is null ? $"{Place}: {severity}: {Message}" : $"{Place}: {severity}: {Message} ({Hint})";
    }

    // Redact on reading, not on creation, because the redactor runs the parser, which creates diagnostics.
    private string Redact(string text) => Place.Length == 0 ? text : Place.Source.Redacted.ShowMessage(text, Place);
}
