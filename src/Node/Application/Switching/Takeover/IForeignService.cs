namespace Weir.Node.Application.Switching.Takeover;

/// <summary>The operations on a service that takeover and giveback consist of.</summary>
/// <remarks>A returned string describes the failure, and is "" on success.</remarks>
internal interface IForeignService
{
    string Name { get; }

    Task<bool> IsRunningAsync();

    /// <summary>Makes the service run Weir from its next start on.</summary>
    Task<string> InstallAsync(string command, bool needsStateDirectory);

    /// <summary>Makes the service run its own program from its next start on.</summary>
    Task<string> UninstallAsync();

    /// <summary>Starts or restarts the service, even if it has reached its start limit.</summary>
    Task<string> RestartAsync();

    /// <summary>Watches the service's own program after a start. systemd reports that start as successful even if the
    /// program ends at once.</summary>
    Task<string> ConfirmRunningAsync();

    /// <returns>The number of undelivered entries, or null unless Weir ran and wrote the positions.</returns>
    Task<long?> StopAsync();

    /// <summary>Runs an action during which the service's private <c>/tmp</c> and its runtime directory survive a
    /// stop. The positions file may be in one of them.</summary>
    Task<string> KeepTemporaryFilesAsync(Func<Task<string>> action);
}
