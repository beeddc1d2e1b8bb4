using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary>The URLs from which a node fetches its configuration.</summary>
/// <param name="Urls">Alternative URLs of the same file. The first that responds is used.</param>
/// <param name="Interval">How often the file is polled for changes.</param>
internal sealed record ConfigurationServer(IReadOnlyList<string> Urls, TimeSpan Interval)
{
    /// <summary>The file with the public keys, one of which must have signed the configuration, or "" if no signature
    /// is required.</summary>
    public string PublicKeyFile { get; init; } = "";

    /// <summary>Whether the PATH on the command line is an HTTP or HTTPS URL.</summary>
    public static bool IsUrl(string? path) => path is not null
        && (path.StartsWith("http://", StringComparison.Ordinal) || path.StartsWith("https://", StringComparison.Ordinal));

    /// <summary>The first URL without credentials and query, for messages.</summary>
    public string Shown => new DisplayUrl(HttpAddress.Parse(Urls[0]).AbsoluteUri).Brief;
}

/// <summary>Keeps a local copy of a configuration file on a server. If no server responds, or the new file does not
/// load, the last good copy stays in use.</summary>
/// <param name="path">The path of the local copy, which the node runs.</param>
internal sealed class RemoteConfiguration(
    ConfigurationServer server, string path, IProcessLog log, TimeProvider time) : IDisposable
{
    private const string Part = "config";

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The pause between two requests while the sources wait for the server.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(2);

    private readonly RemoteText _text = new(time);
    private readonly string _before = path + ".before";
    private readonly long _startedAt = time.GetTimestamp();
    private volatile ServerContact _contact;
    private string _tag = "";
    private string _refused = "";
    // If the backup exists, the node stopped before Settle confirmed or reverted the new version.
    private bool _isNew = File.Exists(path + ".before");

    /// <summary>Why the newest file failed the signature check, or null if it is trusted.</summary>
    public string? Distrust { get; private set; }

    /// <summary>Whether the local copy may be outdated, and the server may still respond soon.</summary>
    public bool IsAwaited => _contact == ServerContact.None && WaitLeft > TimeSpan.Zero;

    private TimeSpan WaitLeft => StartGate.WaitMax - time.GetElapsedTime(_startedAt);

    public void Dispose() => _text.Dispose();

    /// <summary>Fetches the file before the node starts.</summary>
    /// <returns>False if there is neither a usable response nor a local copy.</returns>
    public async Task<bool> IsThereAsync(CancellationToken cancel)
    {
        await FetchAsync(cancel);
        if (File.Exists(path)) return true;
        if (Distrust is { } distrust)
            log.Write(LogSeverity.Error, Part, "there is no configuration to start with",
                new LogField("error", distrust));
        return false;
    }

    /// <summary>Repeats the request while <see cref="IsAwaited"/>. At a boot, the network may come up after
    /// Weir.</summary>
    /// <returns>Whether the server has responded.</returns>
    public async Task<bool> AwaitServerAsync(CancellationToken cancel)
    {
        var left = WaitLeft;
        using var late = new CancellationTokenSource(left > TimeSpan.Zero ? left : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancel);
        try
        {
            while (IsAwaited)
            {
                await Task.Delay(RetryAfter, time, either.Token);
                await FetchAsync(either.Token);
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The sources start with the local copy.
        }

        return _contact == ServerContact.Responded;
    }

    /// <summary>Fetches the file. A new version replaces the local copy provisionally, until
    /// <see cref="Settle"/>.</summary>
    /// <returns>False if there is nothing new to load or to report.</returns>
    public async Task<bool> FetchAsync(CancellationToken cancel)
    {
        var problems = new List<string>();
        var areAllRefused = true;
        foreach (var url in server.Urls)
        {
            try
            {
                var (text, tag) = await _text.AskAgainAsync(
                    new RemoteOptions { Url = url, PollTimeout = AnswerTimeout }, _tag, cancel);
                _tag = tag;
                _contact = ServerContact.Responded;
                return text is not null && Take(text);
            }
            catch (ComponentException unreadable)
            {
                problems.Add(unreadable.Message);
                areAllRefused &= RefusedConnection.IsCauseOf(unreadable);
            }
        }

        if (areAllRefused && _contact == ServerContact.None) _contact = ServerContact.Refused;
        var hasCopy = File.Exists(path);
        log.Write(hasCopy ? LogSeverity.Warn : LogSeverity.Error, Part, hasCopy
            ? "cannot fetch the configuration: keeping the last good one"
            : "cannot fetch the configuration, and there is no cached copy",
            new LogField("error", string.Join("; ", problems)));
        return false;
    }

    /// <summary>Concludes the load of a new version: keeps it as the last good copy if it loaded, and otherwise
    /// restores the previous copy.</summary>
    /// <returns>False if the previous copy was restored.</returns>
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

    /// <summary>Polls the server, and calls <paramref name="load"/> after each change, until cancelled.</summary>
    public async Task FollowAsync(Func<CancellationToken, Task> load, CancellationToken cancel)
    {
        if (Distrust is not null) await load(cancel); // report a bad signature found at the start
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
        // If a rejected file has reverted to the running one, reload once more to clear the reported error.
        if (File.Exists(path) && text == File.ReadAllText(path)) return wasRefused;
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        if (File.Exists(path) && !_isNew) WholeFile.ReplaceBytes(_before, File.ReadAllBytes(path), WholeFile.Private);
        WholeFile.Replace(path, text, WholeFile.Private);
        return _isNew = true;
    }

    private enum ServerContact
    {
        None,

        /// <summary>Every URL has refused the connection.</summary>
        Refused,
        Responded,
    }
}
