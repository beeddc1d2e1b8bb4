using System.Runtime.InteropServices;

namespace Weir.Node.Tests.Collect.Metrics.Exporters;

/// <summary>Makes file modes apply to a test that runs as root.</summary>
internal static partial class OrdinaryUser
{
    private const uint Version3 = 0x20080522;
    private const uint FileOverrides = (1 << 1) | (1 << 2); // CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH

    /// <summary>Runs work without the capabilities that override file modes. They belong to a thread, so only the part
    /// before its first real wait is affected.</summary>
    public static T Run<T>(Func<T> work)
    {
        uint[] header = [Version3, 0];
        var sets = new uint[6]; // effective, permitted and inheritable, in two halves
        Assert.Equal(0, GetCapabilities(header, sets));
        uint[] fewer = [sets[0] & ~FileOverrides, .. sets[1..]];
        Assert.Equal(0, SetCapabilities(header, fewer));
        try
        {
            return work();
        }
        finally
        {
            _ = SetCapabilities(header, sets);
        }
    }

    [LibraryImport("libc", EntryPoint = "capget")]
    private static partial int GetCapabilities([In, Out] uint[] header, [Out] uint[] sets);

    [LibraryImport("libc", EntryPoint = "capset")]
    private static partial int SetCapabilities([In, Out] uint[] header, [In] uint[] sets);
}
