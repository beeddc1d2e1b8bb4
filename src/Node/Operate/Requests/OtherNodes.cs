using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Operate.Requests;

/// <summary>The other systemd units that run Weir on this host. A command without <c>--addr</c> prints their names, and
/// <c>weir status</c> and <c>weir doctor</c> can check them too, so that one healthy node does not hide a broken
/// one.</summary>
internal sealed class OtherNodes(IReadOnlyList<ServiceUnit> units)
{
    public static OtherNodes None { get; } = new([]);

    /// <summary>Says which unit answers, if there are several.</summary>
    /// <param name="asked">The address that the command uses.</param>
    public static async Task<OtherNodes> AnnounceAsync(Uri asked, TextWriter errors)
    {
        var found = ServiceFinder.HasTakeover() ? await ServiceFinder.FindAsync(given: null) : null;
        if (found is null || found.Others.Count == 0 || GetAddress(found.Unit) != asked) return None;
        await errors.WriteLineAsync($"weir: {found.DescribeOthers("answers", DescribeAddress)}");
        return new OtherNodes(found.Others);
    }

    /// <summary>Returns the worse of two exit codes. A failed check outranks a node that cannot be reached.</summary>
    public static int Combine(int code, int other) =>
        code == ExitCodes.Failed || other == ExitCodes.Failed ? ExitCodes.Failed : Math.Max(code, other);

    /// <summary>Runs a check on the client's node, and then on each of the others.</summary>
    /// <returns>The worst exit code.</returns>
    public async Task<int> CheckAllAsync(
        AdminClient client, Func<AdminClient, CancellationToken, Task<int>> check, CancellationToken cancel) =>
        Combine(await check(client, cancel), await CheckAsync(client, check, cancel));

    /// <summary>Runs a check on each of the other nodes.</summary>
    /// <returns>The worst exit code.</returns>
    public async Task<int> CheckAsync(
        AdminClient client, Func<AdminClient, CancellationToken, Task<int>> check, CancellationToken cancel)
    {
        var code = ExitCodes.Done;
        foreach (var unit in units)
        {
            client.Screen.WriteLine();
            client.Screen.WriteLine($"The Weir in {unit.Name}:");
            code = Combine(code, await CheckUnitAsync(unit.Name, client, check, cancel));
        }

        return code;
    }

    private static Uri GetAddress(ServiceUnit unit) => unit.Address ?? ServiceFinder.DefaultAddress;

    private static string DescribeAddress(ServiceUnit unit) =>
        unit.Phase == ServicePhase.Running ? $"--addr {FormatAddress(GetAddress(unit))}" : "not running";

    private static string FormatAddress(Uri address) =>
        address.Scheme == Uri.UriSchemeHttp ? address.Authority : address.GetLeftPart(UriPartial.Authority);

    private static async Task<int> CheckUnitAsync(
        string name, AdminClient first, Func<AdminClient, CancellationToken, Task<int>> check, CancellationToken cancel)
    {
        try
        {
            var unit = await ServiceUnit.ShowAsync(name);
            unit = await ServiceWait.UntilRunningAsync(unit, ServiceWait.TimeMax, cancel);
            var address = GetAddress(unit);
            // Use this unit's own token, because the caller's token belongs to the first node.
            using var http = new HttpClient(new ServiceHandler(unit, address, usesToken: true));
            http.BaseAddress = address;
            var screen = first.Screen with { Caller = new(FormatAddress(address), null, null) };
            return await check(new AdminClient(http, screen, first.Errors), cancel);
        }
        catch (ServiceDownException down)
        {
            await first.Output.WriteLineAsync(down.Message);
            return ExitCodes.Failed;
        }
        catch (Exception failure) when (failure is AdminRefusalException or HttpRequestException or IOException
            || (failure is TaskCanceledException && !cancel.IsCancellationRequested))
        {
            var remedy = Environment.IsPrivilegedProcess ? "" : " Run this with sudo, or choose one node with --addr.";
            first.Screen.WriteWrapped($"It cannot be checked: {FailureText.Of(failure)}.{remedy}");
            return ExitCodes.Undecided;
        }
    }
}
