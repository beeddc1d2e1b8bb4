using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Logging;

/// <summary><c>logging</c> sets what Weir logs about itself, and where.</summary>
[ConfigurationBlock("logging")]
public sealed record LoggingBlockOptions : IValidated
{
    /// <summary><c>error</c>, <c>warn</c>, <c>info</c> or <c>debug</c>.</summary>
    [Argument("level")]
    public string Level { get; init; } = "info";

    /// <summary><c>logfmt</c> or <c>json</c>.</summary>
    [Argument("format")]
    public string Format { get; init; } = "logfmt";

    /// <summary>Receivers that get Weir's own log, in addition to stderr.</summary>
    [Argument("write_to")]
    public IReadOnlyList<ILogsReceiver> WriteTo { get; init; } = [];

    /// <summary>Only <c>stderr</c> is possible on Linux.</summary>
    [Argument("destination")]
    public string Destination { get; init; } = "stderr";

    public void Validate(OptionProblems problems)
    {
        // An empty value selects the default, as in Alloy, because sys.env returns it for an unset variable.
        if (Level is not ("" or "error" or "warn" or "info" or "debug"))
            problems.Add("level", $"\"{Level}\" is not a level", "use error, warn, info or debug");
        if (Format is not ("" or "logfmt" or "json"))
            problems.Add("format", $"\"{Format}\" is not a log format", "use logfmt or json");
        if (Destination is not "stderr")
            problems.Add("destination", $"\"{Destination}\" is not a supported destination", "Weir logs to stderr");
    }
}
