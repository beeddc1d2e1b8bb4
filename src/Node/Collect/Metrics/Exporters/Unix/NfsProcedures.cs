using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How often each procedure of NFS was called: lines such as <c>proc3 22 …</c> in
/// <c>/proc/net/rpc</c>.</summary>
internal static class NfsProcedures
{
    private static readonly string[] Version2 = Split(
        "Null GetAttr SetAttr Root Lookup ReadLink Read WrCache Write Create Remove Rename Link SymLink MkDir RmDir "
        + "ReadDir FsStat");

    private static readonly string[] Version3 = Split(
        "Null GetAttr SetAttr Lookup Access ReadLink Read Write Create MkDir SymLink MkNod Remove RmDir Rename Link "
        + "ReadDir ReadDirPlus FsStat FsInfo PathConf Commit");

    private static readonly string[] Client4 = Split(
        "Null Read Write Commit Open OpenConfirm OpenNoattr OpenDowngrade Close Setattr FsInfo Renew SetClientID "
        + "SetClientIDConfirm Lock Lockt Locku Access Getattr Lookup LookupRoot Remove Rename Link Symlink Create "
        + "Pathconf StatFs ReadLink ReadDir ServerCaps DelegReturn GetACL SetACL FsLocations ReleaseLockowner Secinfo "
        + "FsidPresent ExchangeID CreateSession DestroySession Sequence GetLeaseTime ReclaimComplete LayoutGet "
        + "GetDeviceInfo LayoutCommit LayoutReturn SecinfoNoName TestStateID FreeStateID GetDeviceList "
        + "BindConnToSession DestroyClientID Seek Allocate DeAllocate LayoutStats Clone");

    // "-" marks an operation that node_exporter does not export.
    private static readonly string[] Server4 = Split(
        "- - - Access Close Commit Create DelegPurge DelegReturn GetAttr GetFH Link Lock Lockt Locku Lookup LookupRoot "
        + "Nverify Open OpenAttr OpenConfirm OpenDgrd PutFH - - Read ReadDir ReadLink Remove Rename Renew RestoreFH "
        + "SaveFH SecInfo SetAttr - - Verify Write RelLockOwner");

    /// <param name="line">The rest of the line, after its first word.</param>
    /// <param name="kind">The line's first word, such as <c>proc3</c>.</param>
    /// <param name="family">The metric, which has the labels <c>proto</c> and <c>method</c>.</param>
    /// <param name="page">Receives the samples.</param>
    /// <param name="isServer">Whether these are server statistics, which have other version 4 procedures, and omit
    /// Null.</param>
    /// <returns>False when the line is of another kind.</returns>
    public static bool TryAdd(TextFields line, string kind, Family family, FamilyPage page, bool isServer)
    {
        var (version, names) = kind switch
        {
            "proc2" => ("2", Version2),
            "proc3" => ("3", Version3),
            "proc4" when !isServer => ("4", Client4),
            "proc4ops" => ("4", Server4),
            _ => ("", []),
        };
        if (names.Length == 0) return false;
        line.Skip(1); // the number of procedures, which depends on the kernel
        foreach (var name in names)
        {
            if (!line.TryTakeNumber(out var calls)) break;
            if (name != "-" && !(isServer && name == "Null"))
                page.Add(family, calls, ("proto", version), ("method", name));
        }

        return true;
    }

    private static string[] Split(string names) => names.Split(' ');
}
