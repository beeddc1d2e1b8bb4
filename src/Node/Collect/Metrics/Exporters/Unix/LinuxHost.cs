using System.Runtime.InteropServices;
using System.Text;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Wraps the system calls for host data that has no file in <c>/proc</c> or <c>/sys</c>.</summary>
internal static partial class LinuxHost
{
    private const int NameBytes = 65; // the size of each field of struct utsname
    private const int Names = 6;
    private const int NotPermitted = 1; // EPERM

    /// <returns>System, node name, release, version, machine and domain name.</returns>
    public static string[] ReadNames()
    {
        var buffer = new byte[NameBytes * Names];
        if (ReadNames(ref buffer[0]) != 0) throw Failure("uname");
        var names = new string[Names];
        for (var i = 0; i < Names; i++)
        {
            var name = buffer.AsSpan(i * NameBytes, NameBytes);
            names[i] = Encoding.UTF8.GetString(name[..name.IndexOf((byte)0)]);
        }

        return names;
    }

    /// <summary>Reads the clock's synchronization state with adjtimex(2), without changing it.</summary>
    /// <returns>The clock's state, which is 5 while it is not synchronized, or -1 if the call is not
    /// permitted.</returns>
    public static int ReadClock(out ClockState clock)
    {
        clock = default;
        var state = ReadClockState(ref clock);
        if (state < 0 && Marshal.GetLastPInvokeError() != NotPermitted) throw Failure("adjtimex");
        return state;
    }

    /// <returns>0 on success, or the errno.</returns>
    public static int ReadFileSystem(string path, out FileSystemState state)
    {
        state = default;
        return ReadFileSystemState(path, ref state) == 0 ? 0 : Marshal.GetLastPInvokeError();
    }

    private static IOException Failure(string call) =>
        new($"{call}: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");

    [LibraryImport("libc", EntryPoint = "uname", SetLastError = true)]
    private static partial int ReadNames(ref byte names);

    [LibraryImport("libc", EntryPoint = "adjtimex", SetLastError = true)]
    private static partial int ReadClockState(ref ClockState clock);

    [LibraryImport("libc", EntryPoint = "statfs", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ReadFileSystemState(string path, ref FileSystemState state);

    /// <summary>The kernel's <c>struct timex</c> on 64-bit systems.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 208)]
    public struct ClockState
    {
        public int Modes;
        public long Offset;
        public long Frequency;
        public long MaximumError;
        public long EstimatedError;
        public int Status;
        public long Constant;
        public long Precision;
        public long Tolerance;
        public long Seconds;
        public long Fraction;
        public long Tick;
        public long PpsFrequency;
        public long PpsJitter;
        public int PpsShift;
        public long PpsStability;
        public long PpsJitterExceeded;
        public long PpsCalibrations;
        public long PpsErrors;
        public long PpsStabilityExceeded;
        public int TaiOffset;
    }

    /// <summary>The C library's <c>struct statfs</c> on 64-bit systems.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 120)]
    public struct FileSystemState
    {
        public long Type;
        public long BlockSize;
        public ulong Blocks;
        public ulong FreeBlocks;
        public ulong AvailableBlocks;
        public ulong Files;
        public ulong FreeFiles;
        public long Id;
        public long NameLengthMax;

        /// <summary>The unit of the block counts. <see cref="BlockSize"/> is only the optimal transfer size.</summary>
        public long FragmentSize;
    }
}
