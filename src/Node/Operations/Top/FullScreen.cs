using System.Runtime.InteropServices;
using System.Threading.Channels;
using Weir.Node.Terminal;
using Weir.Routing.Foundation.Actors;

namespace Weir.Node.Operations.Top;

/// <summary>The whole terminal, given back as it was when disposed.</summary>
internal sealed class FullScreen : IDisposable
{
    private const string Enter = "\e[?1049h\e[?25l"; // another screen, without a cursor
    private const string Leave = "\e[?25h\e[?1049l";
    private const string Top = "\e[H";
    private const string EndOfLine = "\e[K";
    private const string Rest = "\e[J";

    private readonly Channel<ConsoleKeyInfo> _keys = Channel.CreateUnbounded<ConsoleKeyInfo>();
    private readonly List<PosixSignalRegistration> _signals;

    /// <param name="changed">Set when a key was pressed, or the terminal has another size.</param>
    /// <param name="stop">Called when the process is told to end.</param>
    public FullScreen(Signal changed, Action stop)
    {
        // As a key: the terminal is given back before the process ends.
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

    /// <summary>Draws over what is there, so that nothing flickers.</summary>
    public static void Draw(IReadOnlyList<string> lines) =>
        Console.Out.Write(Top + string.Join($"{EndOfLine}\n", lines) + EndOfLine + Rest);

    public void Dispose()
    {
        foreach (var signal in _signals) signal.Dispose();
        Console.Out.Write(Leave);
        Console.TreatControlCAsInput = false;
    }
}
