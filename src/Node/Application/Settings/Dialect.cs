namespace Weir.Node.Application.Settings;

/// <summary>The program that a node's command line was written for. It determines the defaults.</summary>
internal enum Dialect : byte
{
    Weir,

    /// <summary>The default storage is <c>data-alloy/</c>, in which Weir uses its own subfolder.</summary>
    Alloy,

    /// <summary>The default address is port 9080 on all interfaces, and the storage is beside the positions
    /// file.</summary>
    Promtail,
}
