using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>Remembers across restarts that a writer has reported this host as revoked or copied. Each mark is a file
/// beside the membership, named after the reason and the host's id.</summary>
internal static class MembershipMarks
{
    public static bool IsRevoked(Membership member) => File.Exists(GetPath(member, Refusals.Revoked));

    /// <summary>Whether a writer has reported that two hosts use this certificate, because a storage folder was copied.
    /// A true result does not tell whether this host is the original or the copy.</summary>
    public static bool IsCopied(Membership member) => File.Exists(GetPath(member, Refusals.Twin));

    /// <summary>Stores a mark if the host was rejected as revoked or copied. Ignores all other reasons.</summary>
    public static void Record(Membership member, Refusal refusal)
    {
        if (refusal.Reason != Refusals.Revoked.Reason && refusal.Reason != Refusals.Twin.Reason) return;
        try
        {
            var path = GetPath(member, refusal);
            if (!File.Exists(path)) File.WriteAllBytes(path, []);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The writer repeats the rejection, and the mark is written then.
        }
    }

    private static string GetPath(Membership member, Refusal refusal) =>
        Path.Combine(member.Folder, $"{refusal.Reason}-{member.Id}");
}
