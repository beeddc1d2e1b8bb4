using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>A real terminal with a shell in it, that of tmux.</summary>
public sealed partial class Terminal : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly string _server = $"weir-{Guid.NewGuid():n}";
    private readonly string _folder;

    public Terminal(string folder, int width, int height)
    {
        _folder = folder;
        Run("new-session", "-d", "-x", $"{width}", "-y", $"{height}", "env", "PS1=ready$ ", "sh");
    }

    public void Type(string line) => Run("send-keys", line, "Enter");

    /// <param name="key">As tmux calls it: <c>q</c>, <c>Escape</c>, <c>C-c</c>.</param>
    public void Press(string key) => Run("send-keys", key);

    public void Resize(int width, int height) => Run("resize-window", "-x", $"{width}", "-y", $"{height}");

    /// <summary>Waits until all of it is on the screen; a text may be wrapped.</summary>
    /// <returns>The screen.</returns>
    public Task<string> SeenAsync(params string[] texts) => UntilAsync(screen =>
    {
        var unwrapped = Spaces().Replace(screen, " ");
        return string.Join(", ", texts.Where(text => !screen.Contains(text, StringComparison.Ordinal)
            && !unwrapped.Contains(text, StringComparison.Ordinal)));
    });

    /// <summary>Waits until the shell asks for a command: a program that ends may still take what is typed.</summary>
    public Task PromptedAsync() =>
        UntilAsync(screen => screen.TrimEnd().EndsWith("\nready$", StringComparison.Ordinal) ? "" : "the prompt");

    /// <param name="missingOf">What the screen lacks; "" when it is enough.</param>
    private async Task<string> UntilAsync(Func<string, string> missingOf)
    {
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            var screen = "\n" + Run("capture-pane", "-p");
            var missing = missingOf(screen);
            if (missing.Length == 0) return screen[1..];
            Assert.False(late.IsCancellationRequested, $"{missing} is not on the screen:\n{screen}");
            await Task.Delay(TimeSpan.FromMilliseconds(200), CancellationToken.None);
        }
    }

    public void Dispose() => Run("kill-server");

    private string Run(params string[] arguments)
    {
        var start = new ProcessStartInfo("tmux", ["-L", _server, "-f", "/dev/null", .. arguments])
        {
            RedirectStandardOutput = true, WorkingDirectory = _folder,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return output;
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
