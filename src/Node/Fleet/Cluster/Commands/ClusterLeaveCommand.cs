using System.CommandLine;
using Grpc.Core;
using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster leave</c>: removes a node's membership, so that it is standalone from its next
/// start.</summary>
internal static class ClusterLeaveCommand
{
    private enum Outcome
    {
        Done,
        Unreachable,

        /// <summary>Another host uses the same certificate.</summary>
        Shared,
    }

    public static Command Create()
    {
        var storage = ClusterCommand.StorageOption();
        var force = new Option<bool>("--force")
        {
            Description =
                "Leave even with a backlog. It stays in the spool, and is sent if the node joins this cluster again.",
        };
        var proxyUrl = new Option<string?>(WriterProxy.Flag) { Description = WriterProxy.Description };
        var command =
            new Command("leave", "Remove this node from its cluster. Stop it first, unless it runs as the service.")
        {
            force, storage, proxyUrl,
        };
        command.SetAction((parsed, cancel) => ClusterCommand.RunAsync(parsed, async () =>
        {
            if (!WriterProxy.TryRead(parsed.GetValue(proxyUrl), out var proxy))
            {
                await parsed.InvocationConfiguration.Error.WriteLineAsync($"weir: {WriterProxy.Invalid}");
                return ExitCodes.Misused;
            }

            var folder = InstalledService.StorageOr(parsed.GetValue(storage));
            Task<string> Leave() => LeaveAsync(folder, parsed.GetValue(force), proxy, cancel);
            var isService = parsed.GetValue(storage) is null && InstalledService.Exists;
            await parsed.InvocationConfiguration.Output.WriteLineAsync(
                isService ? await WithoutServiceAsync(Leave) : await Leave());
            return ExitCodes.Done;
        }));
        return command;
    }

    private static async Task<string> WithoutServiceAsync(Func<Task<string>> leave)
    {
        // Check the membership first, so that a service that is not in a cluster is not stopped.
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

    private static async Task<string> LeaveAsync(
        string storage, bool isForced, ConfiguredProxy? proxy, CancellationToken cancel)
    {
        var member = ClusterCommand.ReadMembership(storage);
        var path = Path.Combine(storage, "spool");
        using var spool = StoppedSpool.Exists(path) ? StoppedSpool.Open(path) : null;
        if (!isForced && spool?.Waiting is > 0 and var waiting)
        {
            throw new EnrolmentException(
                $"the spool has {Amount.Of(waiting, "undelivered line")}: start the node and run `weir drain` first, "
                + "or use --force to leave anyway");
        }

        var outcome = member.IsWriter ? Outcome.Done : await RevokeAsync(member, proxy, cancel);
        var unmanaged = !ManagedSettings.AreStored(member.Folder) ? ""
            : "\nIt now uses its local configuration. To manage it again, join with --cluster.managed, and repeat its "
                + "attributes and public key.";
        var remainder = spool is null ? "" : DescribeRemainder(spool);
        Directory.Delete(member.Folder, recursive: true);
        return "This node has left its cluster. It needs endpoints of its own, or another cluster." + outcome switch
        {
            Outcome.Unreachable => $"\nNo writer is reachable. Run on a writer: weir cluster revoke {member.Id}",
            Outcome.Shared => "\nIts certificate is not revoked, because a copy of its storage folder uses it too. "
                + $"If no host needs it any more, run on a writer: weir cluster revoke {member.Id}",
            _ => "",
        } + unmanaged + remainder;
    }

    /// <summary>Describes the data left in the spool. The writers stop reporting this data when the node has
    /// left.</summary>
    private static string DescribeRemainder(StoppedSpool spool)
    {
        var text = "";
        if (spool.Waiting > 0) text += $"\nIts spool still has {Amount.Of(spool.Waiting, "undelivered line")}.";
        if (spool.DeadLetters > 0)
        {
            text += $"\nIts spool still has {Amount.Of(spool.DeadLetters, "dead letter")}, which the cluster no "
                + "longer reports. Keep the storage folder if you need them: `weir deadletters` lists them while the "
                + "node runs.";
        }

        return text;
    }

    /// <summary>Asks a writer to revoke the host's certificate, unless another host uses the same
    /// certificate.</summary>
    private static async Task<Outcome> RevokeAsync(Membership member, ConfiguredProxy? proxy, CancellationToken cancel)
    {
        if (MembershipMarks.IsCopied(member)) return Outcome.Shared;
        var own = member.CreateCallerContext();
        string[] addresses = [.. member.Addresses];
        // Another host with the same certificate may be linked to any writer, so ask all writers before revoking it.
        var checks = await Task.WhenAll(addresses.Select(address => AskAsync(address, isCheck: true)));
        if (checks.Contains(Outcome.Shared)) return Outcome.Shared;
        foreach (var address in addresses.Where((_, index) => checks[index] == Outcome.Done))
            if (await AskAsync(address, isCheck: false) is not Outcome.Unreachable and var outcome) return outcome;
        return Outcome.Unreachable;

        async Task<Outcome> AskAsync(string address, bool isCheck)
        {
            using var channel = new WriterChannel(address, Trust.Of(member.Stored), own, proxy);
            try
            {
                var answer = await new Links.LinksClient(channel.Grpc).LeaveAsync(
                    new Hello { Protocol = OfferLimits.Protocol, IsLeaveCheck = isCheck },
                    deadline: (TimeProvider.System.GetUtcNow() + OfferLimits.TurnMax).UtcDateTime,
                    cancellationToken: cancel);
                return answer.Reason == Refusals.Twin.Reason ? Outcome.Shared : Outcome.Done;
            }
            catch (RpcException)
            {
                cancel.ThrowIfCancellationRequested();
                return Outcome.Unreachable;
            }
        }
    }
}
