using Weir.Routing.Configuration.Binding;

namespace Weir.Node.OperatingSystem.Polling;

/// <summary>The options of a file that is read again when it changes.</summary>
public sealed record PolledFileOptions
{
    /// <summary>Path of the file.</summary>
    [Argument("filename", Required = true)]
    public string Filename { get; init; } = "";

    /// <summary>How changes are noticed.</summary>
    [EmptyIsDefault]
    [Argument("detector")]
    public ChangeDetector Detector { get; init; }

    /// <summary>How often the file is checked for changes.</summary>
    [Argument("poll_frequency")]
    [Wait]
    [Range(Min = "10ms"), Clamped]
    public TimeSpan PollFrequency { get; init; } = TimeSpan.FromMinutes(1);
}
