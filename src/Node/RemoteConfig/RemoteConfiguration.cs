using Weir.Node.Platform.Http.Clients;
using Weir.Node.Platform.Linux;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.RemoteConfig;

/// <summary>Where a node gets its configuration from.</summary>
/// <param name="Urls">Of the same file; the first that answers counts.</param>
/// <param name="Interval">How often they are asked whether it has changed.</param>
internal sealed record ConfigurationServer(IReadOnlyList<string> Urls, TimeSpan Interval)
{
    /// <summary>The file must be signed with one of its keys; "" where it need not be.</summary>
    public string PublicKeyFile { get; init; } = "";

    /// <summary>Whether a path on the command line is one.</summary>
    public static bool IsUrl(string? path) => path is not null
        && (path.StartsWith("http://", StringComparison.Ordinal) || path.StartsWith("https://", StringComparison.Ordinal));

    /// <summary>The first one without credentials and query.</summary>
    public string Shown => new DisplayUrl(HttpAddress.Parse(Urls[0]).AbsoluteUri).Brief;
}

/// <summary>Keeps a file as a server has it. While no server answers, or what they have does not load, the last good
/// one stays.</summary>
/// <param name="path">Of the copy that the node runs.</param>
internal sealed class RemoteConfiguration(
    ConfigurationServer server, string path, IProcessLog log, TimeProvider time) : IDisposable
{
    private const string Part = "config";

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    private readonly RemoteText _text = new(time);
    private readonly string _before = path + ".before";
    private string _tag = "";
    private string _refused = "";
    private bool _isNew = File.Exists(path + ".before"); // a node that was killed did not settle it

    /// <summary>Why the newest file is not to be trusted; null: it is.</summary>
    public string? Distrust { get; private set; }

    public void Dispose() => _text.Dispose();

    /// <summary>Asks for the file before the start.</summary>
    /// <returns>False: there is neither an answer nor a copy.</returns>
    public async Task<bool> IsThereAsync(CancellationToken cancel)
    {
        await FetchAsync(cancel);
        if (File.Exists(path)) return true;
        if (Distrust is { } distrust)
            log.Write(LogSeverity.Error, Part, "there is no configuration to start with",
                new LogField("error", distrust));
        return false;
    }

    /// <summary>Asks for the file, and puts a new one in the place of the copy until <see cref="Settle"/>.</summary>
    /// <returns>False: there is nothing new to load or to tell.</returns>
    public async Task<bool> FetchAsync(CancellationToken cancel)
    {
        var problems = new List<string>();
        foreach (var url in server.Urls)
        {
            try
            {
                var (text, tag) = await _text.AskAgainAsync(
                    new RemoteOptions { Url = url, PollTimeout = AnswerTimeout }, _tag, cancel);
                _tag = tag;
                return text is not null && Take(text);
            }
            catch (ComponentException unreadable)
            {
                problems.Add(unreadable.Message);
            }
        }

        var hasCopy = File.Exists(path);
        log.Write(hasCopy ? LogSeverity.Warn : LogSeverity.Error, Part, hasCopy
            ? "cannot fetch the configuration: keeping the last good one"
            : "cannot fetch the configuration, and there is no cached copy",
            new LogField("error", string.Join("; ", problems)));
        return false;
    }

    /// <summary>What was new has been loaded: it is the last good one now, or that comes back.</summary>
    /// <returns>False: that came back.</returns>
    public bool Settle(bool isGood)
    {
        if (!_isNew) return true;
        _isNew = false;
        if (isGood)
        {
            File.Delete(_before);
            return true;
        }

        _refused = File.ReadAllText(path);
        if (File.Exists(_before))
        {
            WholeFile.Move(_before, path);
            return false;
        }

        File.Delete(path);
        return true;
    }

    /// <summary>Has the node load what is new, until cancelled.</summary>
    public async Task FollowAsync(Func<CancellationToken, Task> load, CancellationToken cancel)
    {
        if (Distrust is not null) await load(cancel); // which tells it
        while (true)
        {
            await Task.Delay(server.Interval, time, cancel);
            if (await FetchAsync(cancel)) await load(cancel);
        }
    }

    private bool Take(string text)
    {
        if (text == _refused) return false;
        if (SignedText.ProblemOf(text, server.PublicKeyFile) is { } problem)
        {
            _refused = text;
            Distrust = $"{server.Shown} cannot be trusted: {problem}";
            return true;
        }

        var wasRefused = _refused.Length > 0;
        (_refused, Distrust) = ("", null);
        // Loaded once more, so that nobody reads of the refused one any longer.
        if (File.Exists(path) && text == File.ReadAllText(path)) return wasRefused;
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        if (File.Exists(path) && !_isNew) WholeFile.ReplaceBytes(_before, File.ReadAllBytes(path), WholeFile.Private);
        WholeFile.Replace(path, text, WholeFile.Private);
        return _isNew = true;
    }
}
