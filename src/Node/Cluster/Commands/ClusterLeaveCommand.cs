using System.CommandLine;
using Grpc.Core;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Spool;
using Weir.Node.Terminal;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Cluster.Commands;

/// <summary><c>weir cluster leave</c>: a node gives up its membership, and works alone from its next start.</summary>
internal static class ClusterLeaveCommand
{
    public static Command Create()
    {
        var storage = ClusterCommand.StorageOption();
        var force = new Option<bool>("--force")
        {
            Description = "Also when lines wait for the writers. They stay in the spool, and are sent if the node "
                + "joins this cluster again.",
        };
        var command =
            new Command("leave", "Take this node out of its cluster. Stop it first, unless it is the service.")
        {
            force, storage,
        };
        command.SetAction((parsed, cancel) => ClusterCommand.RunAsync(parsed, async () =>
        {
            var folder = InstalledService.StorageOr(parsed.GetValue(storage));
            Task<string> Leave() => LeaveAsync(folder, parsed.GetValue(force), cancel);
            var isService = parsed.GetValue(storage) is null && InstalledService.Exists;
            await parsed.InvocationConfiguration.Output.WriteLineAsync(
                isService ? await WithoutServiceAsync(Leave) : await Leave());
            return ExitCodes.Done;
        }));
        return command;
    }

    private static async Task<string> WithoutServiceAsync(Func<Task<string>> leave)
    {
        // First, so that a service which is in no cluster is left alone.
        await InstalledService.AsOwnerAsync(() =>
            Task.FromResult(ClusterCommand.ReadMembership(InstalledService.Storage)));
        await InstalledService.ControlAsync("stop");
        try
        {
            return await InstalledService.AsOwnerAsync(leave);
        }
        finally
        {
            await InstalledService.ControlAsync("start");
        }
    }

    private static async Task<string> LeaveAsync(string storage, bool isForced, CancellationToken cancel)
    {
        var member = ClusterCommand.ReadMembership(storage);
        var path = Path.Combine(storage, "spool");
        using var spool = StoppedSpool.Exists(path) ? StoppedSpool.Open(path) : null;
        if (!isForced && spool?.Waiting is > 0 and var waiting)
        {
            throw new EnrolmentException(
                $"{waiting} lines wait in the spool: start the node, and let `weir drain` end it when none does; "
                + "--force leaves all the same");
        }

        var isTold = member.IsWriter || await TellAsync(member, cancel);
        Directory.Delete(member.Folder, recursive: true);
        return "This node has left its cluster. It needs endpoints of its own, or another cluster."
            + (isTold ? "" : $"\nNo writer answers. On one of them: weir cluster revoke {member.Id}");
    }

    /// <returns>Whether a writer has revoked the host's certificate.</returns>
    private static async Task<bool> TellAsync(Membership member, CancellationToken cancel)
    {
        var own = member.CreateCallerContext();
        foreach (var address in member.Addresses)
        {
            using var channel = new WriterChannel(address, member.Stored.Authority, own);
            try
            {
                await new Links.LinksClient(channel.Grpc).LeaveAsync(
                    new Hello { Protocol = OfferLimits.Protocol },
                    deadline: (TimeProvider.System.GetUtcNow() + OfferLimits.TurnMax).UtcDateTime,
                    cancellationToken: cancel);
                return true;
            }
            catch (RpcException)
            {
                cancel.ThrowIfCancellationRequested();
            }
        }

        return false;
    }
}
