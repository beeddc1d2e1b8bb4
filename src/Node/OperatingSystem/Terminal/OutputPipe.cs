using System.Runtime.InteropServices;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>Notices that the reader of standard output has exited, as <c>head</c> does. .NET ignores SIGPIPE and
/// EPIPE, so a command that follows lines would otherwise run forever.</summary>
internal static partial class OutputPipe
{
    /// <summary>The variable that ends a command when its standard input closes. That is the only sign that a <c>docker
    /// exec</c> client has exited, and the Compose guide's shell function keeps the input open until then.</summary>
    private const string EndsWithInputVariable = WeirVariables.ExitOnStdinClose;

    private const int StandardInput = 0, StandardOutput = 1;

    private static readonly bool EndsWithInput = Environment.GetEnvironmentVariable(EndsWithInputVariable) == "1";

    private static readonly Lazy<CancellationTokenSource> Closed = new(() =>
    {
        var closed = new CancellationTokenSource();
        new Thread(() => Watch(closed)) { IsBackground = true, Name = "stdout" }.Start();
        return closed;
    });

    /// <summary>Whether the reader of the output can exit unnoticed, as with <c>docker exec</c>. Such a process has no
    /// parent inside the container.</summary>
    public static bool MayOutliveReader => !EndsWithInput && Environment.ProcessId != 1 && GetParentId() == 0;

    public static CancellationTokenSource CancelWhenClosed(TextWriter output, CancellationToken cancel) =>
        CancellationTokenSource.CreateLinkedTokenSource(
            cancel, output == Console.Out && Console.IsOutputRedirected ? Closed.Value.Token : CancellationToken.None);

    private static unsafe void Watch(CancellationTokenSource closed)
    {
        // With no events requested, poll returns only for an error, a hangup or a signal.
        var entries = stackalloc PollEntry[]
        {
            new() { Descriptor = StandardOutput }, new() { Descriptor = EndsWithInput ? StandardInput : -1 },
        };
        while ((entries[0].Got | entries[1].Got) == 0) _ = LibC.Poll(entries, 2, Timeout.Infinite);
        closed.Cancel();
    }

    [LibraryImport("libc", EntryPoint = "getppid")]
    private static partial int GetParentId();
}
