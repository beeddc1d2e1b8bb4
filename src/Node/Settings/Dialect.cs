namespace Weir.Node.Settings;

/// <summary>The program that the command line of a node was written for. It decides what was not said.</summary>
internal enum Dialect : byte
{
    Weir,

    /// <summary>Storage in <c>data-alloy/</c>; what Weir stores is in a folder of its own there.</summary>
    Alloy,

    /// <summary>Port 9080 on every address; storage beside the file of positions.</summary>
    Promtail,
}
