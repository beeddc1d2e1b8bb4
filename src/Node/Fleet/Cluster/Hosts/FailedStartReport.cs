using Grpc.Core;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Hosts;

/// <summary>Tells a writer that this host cannot start. Without the report, the fleet would look healthy if the host
/// had stopped normally, and its configuration was broken only afterwards.</summary>
internal static class FailedStartReport
{
    /// <summary>The exit waits this long for the report. It is enough to skip two unreachable writers.</summary>
    private static readonly TimeSpan SendWithin = TimeSpan.FromSeconds(10);

    /// <summary>Best effort. Does nothing unless the storage folder is that of an enrolled host.</summary>
    public static async Task SendAsync(
        string storage, string error, ConfiguredProxy? proxy, TimeProvider time, CancellationToken cancel)
    {
        var member = FindMembership(storage);
        if (member is null || member.IsWriter || !member.IsEnrolled) return;

        var report = new FailedStart { Error = StartFailures.Summarize(error) };
        var certificate = member.CreateCallerContext();
        var deadline = (time.GetUtcNow() + SendWithin).UtcDateTime;
        foreach (var address in member.Addresses)
        {
            using var channel = new WriterChannel(address, Trust.Of(member.Stored), certificate, proxy);
            try
            {
                var refusal = await new Links.LinksClient(channel.Grpc)
                    .ReportFailedStartAsync(report, deadline: deadline, cancellationToken: cancel);
                if (refusal.Reason.Length == 0) return;
            }
            catch (RpcException)
            {
                // This writer is unreachable, or does not know the call.
            }
        }
    }

    private static Membership? FindMembership(string storage)
    {
        try
        {
            return storage.Length == 0 ? null : Membership.Read(storage);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null; // the next start with a valid configuration reports the unreadable file
        }
    }
}
