using Weir.Routing.Configuration.Promtail;

namespace Weir.Node.Configuration;

/// <summary>The language of a configuration file.</summary>
/// <param name="IsPromtail">Promtail's YAML, converted when it is read, or the configuration language itself; null: the
/// file tells.</param>
/// <param name="ExpandEnvironment">Of Promtail's file: variables in the place of <c>${NAME}</c>.</param>
/// <param name="BypassErrors">Of Promtail's file: run without what has no equivalent.</param>
/// <param name="SkipsUnsupported">Run without components that Alloy has and Weir has not.</param>
internal sealed record ConfigurationFormat(
    bool? IsPromtail = null, bool ExpandEnvironment = false, bool BypassErrors = false, bool SkipsUnsupported = false)
{
    /// <summary>Of Promtail's file: what the command line says besides it.</summary>
    public PromtailFlags Flags { get; init; } = PromtailFlags.None;
}
