using Weir.Routing.Configuration.Promtail;

namespace Weir.Node.Operate.Configuration;

/// <summary>The format of a configuration file, and the options for reading it.</summary>
/// <param name="IsPromtail">True for Promtail's YAML, which is converted when it is read, and false for Alloy syntax.
/// Null detects the format from the file.</param>
/// <param name="ExpandEnvironment">Whether <c>${NAME}</c> in a Promtail file is replaced with the environment
/// variable.</param>
/// <param name="BypassErrors">Whether a Promtail file runs without the parts that cannot be converted.</param>
/// <param name="SkipsUnsupported">Whether to run without the Alloy components that Weir does not support.</param>
internal sealed record ConfigurationFormat(
    bool? IsPromtail = null, bool ExpandEnvironment = false, bool BypassErrors = false, bool SkipsUnsupported = false)
{
    /// <summary>The Promtail flags on the command line, which supplement a Promtail file.</summary>
    public PromtailFlags Flags { get; init; } = PromtailFlags.None;
}
