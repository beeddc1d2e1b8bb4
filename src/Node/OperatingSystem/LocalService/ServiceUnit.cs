using System.Globalization;
using System.Net;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.LocalService;

/// <summary>The state of a unit. If there are several units, commands use the one whose phase comes first in this
/// order.</summary>
internal enum ServicePhase
{
    Running,

    /// <summary>The unit is starting or stopping, or a job for that is queued.</summary>
    Changing,

    /// <summary>Its process has ended, and systemd is about to start another.</summary>
    AwaitsRestart,

    Failed,
    Stopped,
}

/// <summary>The properties that <c>systemctl show</c> reports for a unit that runs Weir, or for its socket.</summary>
internal sealed class ServiceUnit(string shown)
{
    public const string Packaged = "weir.service";
    public const string PackagedSocket = "weir.socket";

    private const string Properties = "--property=Id,LoadState,ActiveState,SubState,Job,MainPID,NRestarts,StatusText,"
        + "InvocationID,Listen,UnitFileState,ExecStart,Environment,EnvironmentFiles,WorkingDirectory,"
        + "ExecMainStartTimestampMonotonic";

    private readonly ILookup<string, string> _values = shown.Split('\n').Select(line => line.Split('=', 2))
        .Where(parts => parts.Length == 2).ToLookup(parts => parts[0], parts => parts[1]);

    public string Name => this["Id"];

    /// <summary>Describes how this Weir is installed: as the packaged service, or in a unit that was taken over.
    /// Messages use it to suggest the right commands, such as the one for a restart.</summary>
    public Installation Installation => Name == Packaged ? Installation.Package
        : new(InstallationKind.TakenOver) { Unit = Path.GetFileNameWithoutExtension(Name) };

    public bool HasFile => this["LoadState"] is not ("not-found" or "masked");

    public ServicePhase Phase => this["ActiveState"] switch
    {
        "active" or "reloading" => ServicePhase.Running,
        // The unit counts as running during ExecStartPost and ExecStop, which may be commands of Weir, such as `weir
        // drain`.
        _ when this["SubState"] is "start-post" or "stop" && this["MainPID"] != "0" => ServicePhase.Running,
        "activating" when this["SubState"] is "auto-restart" or "auto-restart-queued" => ServicePhase.AwaitsRestart,
        "inactive" when this["Job"] is "" or "0" => ServicePhase.Stopped,
        "failed" when this["Job"] is "" or "0" => ServicePhase.Failed,
        _ => ServicePhase.Changing,
    };

    /// <summary>Where this host reaches the API. Null unless the node has published its address.</summary>
    public Uri? Address
    {
        get
        {
            if (!Uri.TryCreate(this["StatusText"], UriKind.Absolute, out var url)) return null;
            if (url.Scheme is not ("http" or "https") || !IPAddress.TryParse(url.Host, out var address)) return null;
            if (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)) address = IPAddress.Loopback;
            return new Uri($"{url.Scheme}://{new IPEndPoint(address, url.Port)}");
        }
    }

    /// <returns>"" if the unit has no such property.</returns>
    public string this[string property] => _values[property].FirstOrDefault("");

    /// <exception cref="IOException">systemd does not answer.</exception>
    public static async Task<List<ServiceUnit>> ShowAllAsync(IEnumerable<string> names)
    {
        var (isDone, text) = await Systemctl.RunAsync(["show", Properties, "--", .. names]);
        if (!isDone) throw new IOException(text);
        return [.. text.Split("\n\n").Select(part => new ServiceUnit(part))];
    }

    /// <inheritdoc cref="ShowAllAsync"/>
    public static async Task<ServiceUnit> ShowAsync(string name) => (await ShowAllAsync([name]))[0];

    public IEnumerable<string> List(string property) => _values[property];

    /// <param name="time">A clock whose timestamps count from the boot, as systemd's do.</param>
    /// <returns>When the main process started; null if it never did.</returns>
    public DateTimeOffset? FindStartTime(TimeProvider time)
    {
        _ = long.TryParse(this["ExecMainStartTimestampMonotonic"], CultureInfo.InvariantCulture, out var microseconds);
        if (microseconds == 0) return null;
        return time.GetUtcNow() - time.GetElapsedTime(0) + TimeSpan.FromMicroseconds(microseconds);
    }

    /// <returns>The folders below <c>/proc</c> of the main process and, as that may be a shell, of its children.
    /// </returns>
    public IEnumerable<string> ListProcesses()
    {
        if (!int.TryParse(this["MainPID"], CultureInfo.InvariantCulture, out var main) || main == 0) return [];
        var file = $"/proc/{main}/task/{main}/children";
        var children = File.Exists(file) ? File.ReadAllText(file) : "";
        return $"{main} {children}".Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(id => $"/proc/{id}");
    }
}
