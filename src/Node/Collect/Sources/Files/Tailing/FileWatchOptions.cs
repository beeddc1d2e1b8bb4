using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary><c>file_watch</c> sets the polling interval for files that inotify cannot watch, for example on network
/// drives.</summary>
public sealed record FileWatchOptions : IValidated
{
    /// <summary>Interval while a file changes.</summary>
    [Range(Min = "1ms", Max = "1h"), Clamped]
    [Argument("min_poll_frequency")]
    public TimeSpan MinPollFrequency { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Interval when a file has not changed for a long time.</summary>
    [Range(Min = "1ms", Max = "1h"), Clamped]
    [Argument("max_poll_frequency")]
    public TimeSpan MaxPollFrequency { get; init; } = TimeSpan.FromMilliseconds(250);

    public void Validate(OptionProblems problems)
    {
        if (MaxPollFrequency < MinPollFrequency)
            problems.Warn("max_poll_frequency", "is shorter than min_poll_frequency, and limits every wait");
    }
}
