using System.ComponentModel;
using System.Net;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.LocalService;

/// <summary>The systemd unit of the local Weir that a command should use.</summary>
/// <param name="HasSocket">Whether <c>weir.socket</c> listens at the address. A connection would then start the unit
/// and wait for it.</param>
/// <param name="Others">The other units that run Weir or have failed to. Stopped units do not count.</param>
internal sealed record FoundService(ServiceUnit Unit, bool HasSocket, IReadOnlyList<ServiceUnit> Others)
{
    /// <summary>Creates the note that a command prints on a host with several Weir units.</summary>
    /// <param name="role">The words that follow the name of <see cref="Unit"/>, as in "weir.service answers".</param>
    /// <param name="describe">Says how to reach another unit.</param>
    public string DescribeOthers(string role, Func<ServiceUnit, string> describe) =>
        $"{Unit.Name} {role}. This host also has a Weir in "
        + $"{string.Join(", ", Others.Select(other => $"{other.Name} ({describe(other)})"))}.";
}

/// <summary>Finds the packaged service, or a unit that Weir has taken over.</summary>
internal static class ServiceFinder
{
    public static readonly Uri DefaultAddress = new("http://127.0.0.1:12345");

    public static bool HasSystemd => Directory.Exists("/run/systemd/system");

    /// <summary>Whether Weir has taken over any unit. Otherwise only the packaged unit runs Weir. This does not query
    /// systemd.</summary>
    public static bool HasTakeover() =>
        HasSystemd && Directory.Exists(Installation.UnitFolder) && ListTakenOver().Any();

    /// <summary>Finds the systemd unit of the local Weir that a command should use.</summary>
    /// <param name="given">The address from the command line; null if there is none.</param>
    /// <returns>Null if this host has no such unit, if no unit serves the given address, or if this user cannot ask
    /// systemd.</returns>
    public static async Task<FoundService?> FindAsync(Uri? given)
    {
        if (given is { IsLoopback: false } || !HasSystemd) return null;
        try
        {
            var units = await ServiceUnit.ShowAllAsync(
                [ServiceUnit.PackagedSocket, ServiceUnit.Packaged, .. ListTakenOver()]);
            return units is [var socket, var packaged, .. var taken] ? Choose(socket, packaged, taken, given) : null;
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException or Win32Exception)
        {
            return null;
        }
    }

    internal static FoundService? Choose(ServiceUnit socket, ServiceUnit packaged, List<ServiceUnit> taken, Uri? given)
    {
        var hasSocket = socket.Phase == ServicePhase.Running
            && socket.List("Listen").Any(listener => Accepts(listener, given ?? DefaultAddress));
        // The packaged unit is idle on a host with a takeover, so it comes first only while it runs.
        List<ServiceUnit> units = [.. taken];
        if (packaged.Phase == ServicePhase.Running) units.Insert(0, packaged);
        else if (packaged.HasFile) units.Add(packaged);

        ServiceUnit? unit;
        if (given is null) unit = units.MinBy(candidate => candidate.Phase);
        else if (hasSocket) unit = packaged;
        else unit = units.Find(candidate => Serves(candidate, given));
        if (unit is null) return null;
        var others = units.FindAll(other => other != unit && other.Phase != ServicePhase.Stopped);
        return new FoundService(unit, hasSocket, others);
    }

    private static bool Serves(ServiceUnit unit, Uri url) => unit is { Phase: ServicePhase.Running, Address: { } own }
        && TcpListeners.GetEndpoint(own).Equals(TcpListeners.GetEndpoint(url));

    /// <param name="listener">Such as <c>127.0.0.1:12345 (Stream)</c>.</param>
    private static bool Accepts(string listener, Uri url) =>
        listener.Split(' ') is [var address, "(Stream)"] && IPEndPoint.TryParse(address, out var bound)
        && TcpListeners.Accepts(bound, TcpListeners.GetEndpoint(url));

    /// <returns>The names of the units in which Weir runs in place of Promtail or Alloy.</returns>
    public static IEnumerable<string> ListTakenOver() => Directory
        .EnumerateDirectories(
            Installation.UnitFolder, "*.service.d", new EnumerationOptions { IgnoreInaccessible = true })
        .Where(folder => File.Exists(Path.Combine(folder, Installation.TakeoverDropIn)))
        .Select(folder => Path.GetFileNameWithoutExtension(folder)).Order(StringComparer.Ordinal);
}
