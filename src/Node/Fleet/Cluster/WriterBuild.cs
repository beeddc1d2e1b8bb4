using System.Runtime.InteropServices;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem;

namespace Weir.Node.Fleet.Cluster;

/// <summary>The native build cannot be a writer. If it has to be one, it replaces its process with the self-contained
/// build that is installed beside it.</summary>
/// <seealso href="docs/decisions/0057-native-build.md"/>
internal static partial class WriterBuild
{
    private const string HandedOver = WeirVariables.HandedOver;

    /// <summary>Whether this process began as the native build, which then executed the writer binary in its place. The
    /// native build has then already done the steps before the node's start, such as the enrolment.</summary>
    public static bool HasTakenOver => Environment.GetEnvironmentVariable(HandedOver) is not null;

    /// <summary>Whether this binary can be a writer.</summary>
#if NATIVE
    public static bool IsThis => false;
#else
    public static bool IsThis => true;
#endif

    /// <summary>The path of the writer binary: /usr/lib/weir-writer/weir for /usr/lib/weir/weir.</summary>
    private static string Program => Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "../weir-writer/weir"));

    /// <summary>The binary that the next start needs beside the native one; null if it needs none.</summary>
    public static string? RequiredProgram => HasTakenOver ? Program : null;

    /// <exception cref="EnrolmentException">This binary cannot be a writer, and no writer binary is available beside
    /// it.</exception>
    public static void Demand()
    {
        if (IsThis || (File.Exists(Program) && !HasTakenOver)) return;
        throw new EnrolmentException(
            "this build of Weir is for hosts and cannot be a writer: install the package weir-writer, which has "
            + $"{Program}, or use the writer's image");
    }

    /// <summary>Executes the writer binary in this process, which keeps its id, arguments and sockets. Returns
    /// immediately if this binary can be a writer.</summary>
    /// <exception cref="IOException">The writer binary is missing or cannot be started.</exception>
    public static void HandOver()
    {
        if (IsThis) return;
        Demand();
        // Pass the original arguments, including argv[0]: if the program was started as alloy or promtail, the
        // arguments are read as the flags of that program.
        var arguments = File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1];
        _ = SetVariable(HandedOver, "1", overwrite: 1);
        _ = Execute(Program, [.. arguments, null]);
        throw new IOException($"{Program} cannot be started: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments);
}
