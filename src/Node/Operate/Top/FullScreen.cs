using System.Runtime.InteropServices;
using System.Threading.Channels;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Operate.Top;

/// <summary>Puts the terminal into full-screen mode, and restores it when disposed.</summary>
internal sealed class FullScreen : IDisposable
{
    private const string Enter = "\e[?1049h\e[?25l"; // switch to the alternate screen and hide the cursor
    private const string Leave = "\e[?25h\e[?1049l";
    private const string Top = "\e[H";
    private const string EndOfLine = "\e[K";
    private const string Rest = "\e[J";

    private readonly Channel<ConsoleKeyInfo> _keys = Channel.CreateUnbounded<ConsoleKeyInfo>();
    private readonly List<PosixSignalRegistration> _signals;

    /// <param name="changed">Set when a key is pressed or the terminal is resized.</param>
    /// <param name="stop">Called on SIGTERM or SIGHUP.</param>
    public FullScreen(Signal changed, Action stop)
    {
        // Read Ctrl-C as a key, so that the terminal is restored before the process exits.
        Console.TreatControlCAsInput = true;
        Console.Out.Write(Enter);
        _signals =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => changed.Set()),
            .. new[] { PosixSignal.SIGTERM, PosixSignal.SIGHUP }.Select(signal =>
                PosixSignalRegistration.Create(signal, context =>
                {
                    context.Cancel = true;
                    stop();
                })),
        ];
        // Reading a key cannot be cancelled: the thread ends with the process.
        new Thread(() =>
        {
            while (true)
            {
                _keys.Writer.TryWrite(Console.ReadKey(intercept: true));
                changed.Set();
            }
        }) { IsBackground = true, Name = "keys" }.Start();
    }

    public static (int Width, int Height) Size => Screen.TerminalSize;

    public bool TryReadKey(out ConsoleKeyInfo key) => _keys.Reader.TryRead(out key);

    /// <summary>Overwrites the screen without clearing it first, which avoids flicker.</summary>
    public static void Draw(IReadOnlyList<string> lines) =>
        Console.Out.Write(Top + string.Join($"{EndOfLine}\n", lines) + EndOfLine + Rest);

    public void Dispose()
    {
        foreach (var signal in _signals) signal.Dispose();
        Console.Out.Write(Leave);
        Console.TreatControlCAsInput = false;
    }
}
