using Weir.Routing.Configuration.Binding;

namespace Weir.Node.OperatingSystem.Polling;

/// <summary>How changes of a file are noticed.</summary>
public enum ChangeDetector : byte
{
    /// <summary>Immediately where inotify is available, and also every <c>poll_frequency</c>.</summary>
    [Spelling("fsnotify")]
    Watch,

    /// <summary>Every <c>poll_frequency</c>.</summary>
    [Spelling("poll")]
    Poll,
}
