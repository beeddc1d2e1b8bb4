using Weir.Node.Platform.Linux;

namespace Weir.Node.Terminal;

/// <summary>Notices that the reader of standard output has exited, as <c>head</c> does. .NET ignores SIGPIPE and
/// EPIPE, so a command that follows lines would otherwise run forever.</summary>
internal static class OutputPipe
{
    private const int StandardOutput = 1;

    private static readonly Lazy<CancellationTokenSource> Closed = new(() =>
    {
        var closed = new CancellationTokenSource();
        new Thread(() => Watch(closed)) { IsBackground = true, Name = "stdout" }.Start();
        return closed;
    });

    public static CancellationTokenSource CancelWhenClosed(TextWriter output, CancellationToken cancel) =>
        CancellationTokenSource.CreateLinkedTokenSource(
            cancel, output == Console.Out && Console.IsOutputRedirected ? Closed.Value.Token : CancellationToken.None);

    private static unsafe void Watch(CancellationTokenSource closed)
    {
        // With no events requested, poll returns only for an error, a hangup or a signal.
        var entry = new PollEntry { Descriptor = StandardOutput };
        while (entry.Got == 0) _ = LibC.Poll(&entry, 1, Timeout.Infinite);
        closed.Cancel();
    }
}
