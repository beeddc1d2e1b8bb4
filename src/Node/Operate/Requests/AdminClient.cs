using System.CommandLine;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Requests;

/// <summary>A request to the node failed. The message is meant for the operator.</summary>
internal sealed class AdminRefusalException(string message) : Exception(message)
{
    /// <summary>The node does not know the route.</summary>
    public bool IsUnknownRoute { get; init; }

    /// <summary>The status was 5xx, as from a proxy while the node restarts.</summary>
    public bool IsTemporary { get; init; }
}

/// <summary>The HTTP client with which a command calls a node's admin API.</summary>
internal sealed class AdminClient(HttpClient http, Screen screen, TextWriter errors)
{
    private string _lastWarning = "";

    public Screen Screen => screen;

    public TextWriter Output => screen.Output;

    public TextWriter Errors => errors;

    public Uri? Address => http.BaseAddress;

    public OtherNodes Others { get; init; } = OtherNodes.None;

    /// <summary>Returns a client for the same node that prints to another screen.</summary>
    public AdminClient For(Screen other) =>
        new(http, other with { Caller = screen.Caller }, errors) { Others = Others };

    public Problem CompleteRemedy(Problem problem) => problem with
    {
        Remedy = screen.CompleteRemedy(problem.Remedy, problem.Commands),
        RemedySteps = [.. problem.RemedySteps.Select(step => screen.CompleteRemedy(step, problem.Commands))],
    };

    /// <param name="json">The serializer options for the response. Null for the default ones.</param>
    /// <exception cref="AdminRefusalException">The node rejected the request.</exception>
    public async Task<T> GetAsync<T>(string path, CancellationToken cancel, JsonSerializerOptions? json = null)
    {
        using var answer = await CheckedAsync(await http.GetAsync(Locate(path), cancel), cancel);
        return await ReadAsync<T>(answer, cancel, json);
    }

    public async Task<ClusterOverview> GetOverviewAsync(CancellationToken cancel)
    {
        var overview = await GetAsync<ClusterOverview>(NodeAnswers.OverviewPath, cancel, JsonText.PageAnswers);
        return overview with
        {
            Problems = [.. overview.Problems.Select(CompleteRemedy)],
            Notes = [.. overview.Notes.Select(CompleteRemedy)],
        };
    }

    /// <exception cref="AdminRefusalException">The node rejected the request.</exception>
    public async Task<string> GetTextAsync(string path, CancellationToken cancel)
    {
        using var answer = await CheckedAsync(await http.GetAsync(Locate(path), cancel), cancel);
        return await answer.Content.ReadAsStringAsync(cancel);
    }

    /// <summary>Sends a POST request, and returns the response text on success or a 400.</summary>
    public async Task<(bool IsDone, string Text)> PostTextAsync(string path, CancellationToken cancel)
    {
        using var answer = await http.PostAsync(Locate(path), null, cancel);
        // Other failures throw, for example with a message on how to authenticate.
        if (answer.StatusCode != HttpStatusCode.BadRequest) await CheckedAsync(answer, cancel);
        return (answer.IsSuccessStatusCode, (await answer.Content.ReadAsStringAsync(cancel)).TrimEnd());
    }

    /// <summary>Gets one page of a list, and names any nodes that did not answer on stderr.</summary>
    /// <exception cref="AdminRefusalException">The node rejected the request.</exception>
    public async Task<List<T>> GetPageAsync<T>(string path, CancellationToken cancel)
    {
        using var answer = await CheckedAsync(await http.GetAsync(Locate(path), cancel), cancel);
        if (answer.Headers.TryGetValues(NodeAnswers.MissingHeader, out var missing)) PrintMissing(missing);
        return await ReadAsync<List<T>>(answer, cancel);
    }

    /// <summary>Gets the names of all nodes that the answering node knows.</summary>
    /// <exception cref="AdminRefusalException">The node rejected the request.</exception>
    public async Task<NodeNames> GetNamesAsync(CancellationToken cancel) =>
        NamesOf(await GetAsync<List<MemberView>>("/api/v1/nodes", cancel));

    /// <summary>The API path of a node's details.</summary>
    /// <param name="node">The node's name or id.</param>
    public static string PathOf(string node, NodeNames names) =>
        $"/api/v1/nodes/{Uri.EscapeDataString(names.Find(node) is [var id] ? id : node)}";

    public static NodeNames NamesOf(IEnumerable<MemberView> members) => new(members.Select(member => (
        member.Id, member.Name, member.Condition is MemberCondition.Alive or MemberCondition.Late)));

    /// <summary>Prints the response body as it is.</summary>
    /// <exception cref="AdminRefusalException">The node rejected the request.</exception>
    public async Task<int> PrintAsync(string path, CancellationToken cancel)
    {
        await Output.WriteLineAsync((await GetTextAsync(path, cancel)).TrimEnd());
        return 0;
    }

    /// <exception cref="AdminRefusalException">The node rejected the request.</exception>
    public async Task<T> PostAsync<T>(string path, object? body, CancellationToken cancel)
    {
        using var content = body is null ? null : JsonContent.Create(body, JsonText.TypeOf<object>());
        using var answer = await CheckedAsync(await http.PostAsync(Locate(path), content, cancel), cancel);
        if (answer.Headers.TryGetValues(NodeAnswers.MissingHeader, out var missing))
        {
            // Print the warning only once, because a large backlog takes several requests.
            var warning = Readable.Line($"weir: only running nodes were asked: {string.Join("; ", missing)}");
            if (warning != _lastWarning) await errors.WriteLineAsync(warning);
            _lastWarning = warning;
        }

        return await ReadAsync<T>(answer, cancel);
    }

    /// <summary>Prints to stderr which nodes are missing from a list.</summary>
    public void PrintMissing(IEnumerable<string>? missing)
    {
        foreach (var reason in missing ?? [])
            errors.WriteLine(Readable.Line($"weir: the list is incomplete: {reason}"));
    }

    /// <summary>Opens a streaming response. Reading its body has no timeout.</summary>
    /// <exception cref="AdminRefusalException">The node rejected the request.</exception>
    public async Task<Stream> OpenAsync(string path, CancellationToken cancel)
    {
        var answer = await http.GetAsync(Locate(path), HttpCompletionOption.ResponseHeadersRead, cancel);
        await CheckedAsync(answer, cancel);
        return await answer.Content.ReadAsStreamAsync(cancel);
    }

    private async Task<HttpResponseMessage> CheckedAsync(HttpResponseMessage answer, CancellationToken cancel)
    {
        if (answer.IsSuccessStatusCode) return answer;
        using (answer)
        {
            var text = Readable.Line((await answer.Content.ReadAsStringAsync(cancel)).Trim());
            if (answer.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed && text.Length == 0)
            {
                var path = answer.RequestMessage?.RequestUri?.AbsolutePath;
                throw new AdminRefusalException(
                    $"the server at {http.BaseAddress} does not support {path}: it runs an older version or is not a "
                    + "Weir node; upgrade it, or set --addr to a newer node")
                {
                    IsUnknownRoute = true,
                };
            }

            // Add the caller's options, such as --addr, to the commands that the error text suggests. A 403 is left
            // unchanged, because it names commands only to describe what a token may do.
            if (answer.StatusCode != HttpStatusCode.Forbidden)
            {
                var commands = ErrorResponse.FindCommands(answer) ?? SuggestedCommand.FindAll(text);
                text = screen.Caller.AddTo(text, commands);
            }

            throw new AdminRefusalException(ExplainChallenge(answer)
                ?? $"the node at {http.BaseAddress} returned {(int)answer.StatusCode}{RedirectText.Of(answer)}: {text}")
            {
                IsTemporary = answer.StatusCode >= HttpStatusCode.InternalServerError,
            };
        }
    }

    /// <returns>Null unless the response asks for credentials that the user can supply.</returns>
    private string? ExplainChallenge(HttpResponseMessage answer)
    {
        var challenge = answer.Headers.WwwAuthenticate.FirstOrDefault();
        var isChallenge = challenge is not null || answer.StatusCode == HttpStatusCode.Unauthorized;
        if (!isChallenge || answer.Headers.Contains(AdminAccess.TokenHeader)) return null;
        var sent = http.DefaultRequestHeaders;
        var isFromNode = challenge?.Parameter == "realm=\"weir\""
            && answer.Content.Headers.ContentType?.MediaType == "text/plain";
        if (challenge?.Scheme == "Basic" && !isFromNode)
        {
            return $"the proxy at {http.BaseAddress} requires a password: put USER:PASSWORD@ before the host in --addr"
                + (sent.Authorization?.Scheme == "Basic" ? "; the supplied password is invalid" : "");
        }

        var hasToken = sent.Authorization?.Scheme == "Bearer" || sent.Contains(RequestCredentials.TokenHeader);
        return $"the node at {http.BaseAddress} requires a token: use --token-file, or set {AdminToken.Variable}"
            + (hasToken ? "; the supplied token is invalid" : "");
    }

    /// <summary>Makes the path relative, so that a path prefix in the node's address is kept.</summary>
    private static string Locate(string path) => path.TrimStart('/');

    private async Task<T> ReadAsync<T>(
        HttpResponseMessage answer, CancellationToken cancel, JsonSerializerOptions? json = null)
    {
        try
        {
            var body = await answer.Content.ReadAsByteArrayAsync(cancel);
            return JsonText.Read<T>(body, json)!;
        }
        catch (JsonException other)
        {
            throw new AdminRefusalException(
                $"the server at {http.BaseAddress} is not a Weir node, or has another version: {other.Message}");
        }
    }

    /// <summary>The options of every command that asks a node.</summary>
    /// <param name="address">The option with the node's address.</param>
    internal sealed class Options(Option<string> address)
    {
        /// <summary>The refresh interval, equal to how often nodes publish their state.</summary>
        private static readonly TimeSpan WatchEvery = MembershipLimits.PublishEvery;

        private readonly Option<bool> _watch = new("--watch", "-w")
        {
            Description = $"Refresh every {WatchEvery.TotalSeconds} s until Ctrl-C.",
        };

        private readonly Option<string?> _token = new("--token-file")
        {
            Description = $"File with the API token. Default: the token in {AdminToken.Variable}.",
        };

        /// <summary>Uses the standard <c>--addr</c> option.</summary>
        public Options()
            : this(AdminAddress.Option())
        {
        }

        /// <param name="command">The command that gets the options, along with its subcommands.</param>
        /// <param name="canBeWatched">Adds <c>--watch</c> to the command, but not to its subcommands.</param>
        public void AddTo(Command command, bool canBeWatched = false)
        {
            if (canBeWatched) command.Add(_watch);
            address.Recursive = true;
            _token.Recursive = true;
            command.Add(address);
            command.Add(_token);
        }

        /// <summary>Runs a command against the node, and prints a failure as one line.</summary>
        /// <param name="failure">The exit code if the request fails.</param>
        /// <returns>The exit code.</returns>
        public async Task<int> AskAsync(
            ParseResult parsed, Func<AdminClient, CancellationToken, Task<int>> ask, CancellationToken cancel,
            int failure = ExitCodes.Failed)
        {
            var streams = parsed.InvocationConfiguration;
            var given = new DisplayUrl(parsed.GetValue(address)!);
            var asked = given.Brief;
            try
            {
                using var http = await CreateClientAsync(parsed, ServiceWait.TimeMax, cancel);
                if (!HasAddress(parsed)) asked = http.BaseAddress!.Authority;
                var caller = new CallerOptions(
                    HasAddress(parsed) ? asked : null, parsed.GetValue(_token), FindTenant(parsed));
                var others = HasAddress(parsed) ? OtherNodes.None
                    : await OtherNodes.AnnounceAsync(http.BaseAddress!, streams.Error);
                var screen = Screen.Of(streams.Output) with { Caller = caller };
                var client = new AdminClient(http, screen, streams.Error) { Others = others };
                return parsed.GetValue(_watch) ? await WatchAsync(client, ask, cancel) : await ask(client, cancel);
            }
            catch (AdminRefusalException refused)
            {
                await streams.Error.WriteLineAsync($"weir: {refused.Message}");
            }
            catch (UriFormatException)
            {
                await streams.Error.WriteLineAsync(AdminAddress.ProblemOf(given));
                return ExitCodes.Misused;
            }
            catch (HttpRequestException failed) when (failed.InnerException is ServiceDownException down)
            {
                await streams.Error.WriteLineAsync($"weir: {down.Message}");
            }
            catch (HttpRequestException untrusted)
                when (untrusted.HttpRequestError == HttpRequestError.SecureConnectionError)
            {
                await streams.Error.WriteLineAsync($"weir: {asked}: {FailureText.Of(untrusted)}: if the node uses your "
                    + "own certificate, set SSL_CERT_FILE to its CA file");
            }
            catch (HttpRequestException unreachable)
            {
                await streams.Error.WriteLineAsync(
                    $"weir: cannot reach a node at {asked}: {FailureText.Of(unreachable)}: check that weir is running; "
                    + "if its log shows another address, use --addr HOST:PORT");
            }
            catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
            {
                await streams.Error.WriteLineAsync($"weir: {unreadable.Message}");
            }
            catch (TaskCanceledException) when (!cancel.IsCancellationRequested)
            {
                await streams.Error.WriteLineAsync($"weir: the request to the node at {asked} timed out");
            }

            return failure;
        }

        public bool HasAddress(ParseResult parsed) => parsed.GetResult(address) is { Implicit: false };

        /// <summary>Sends an optional GET request, for commands that also work without a node.</summary>
        /// <returns>Null if the request fails or times out.</returns>
        public async Task<T?> TryGetAsync<T>(ParseResult parsed, string path, TimeSpan within, CancellationToken cancel)
            where T : class
        {
            try
            {
                using var http = await CreateClientAsync(parsed, TimeSpan.Zero, cancel);
                http.Timeout = within;
                return await new AdminClient(http, Screen.Of(TextWriter.Null), TextWriter.Null)
                    .GetAsync<T>(path, cancel);
            }
            catch (Exception failure) when (failure is AdminRefusalException or UriFormatException
                or HttpRequestException or IOException or UnauthorizedAccessException or TaskCanceledException)
            {
                return null;
            }
        }

        private static async Task<int> WatchAsync(
            AdminClient client, Func<AdminClient, CancellationToken, Task<int>> ask, CancellationToken cancel)
        {
            while (true)
            {
                // Buffer the whole frame, because partial output would flicker.
                await using var frame = new StringWriter();
                var screen = Screen.Of(client.Output);
                await ask(client.For(screen with { Output = frame }), cancel);
                if (screen.Width is not null) client.Output.Write(Screen.Clear);
                client.Output.Write(frame.ToString());
                try
                {
                    await Task.Delay(WatchEvery, TimeProvider.System, cancel);
                }
                catch (OperationCanceledException)
                {
                    return ExitCodes.Done;
                }
            }
        }

        private Task<HttpClient> CreateClientAsync(ParseResult parsed, TimeSpan startWait, CancellationToken cancel) =>
            AdminConnection.CreateAsync(parsed, address, ReadToken(parsed.GetValue(_token)), startWait, cancel);

        private static string? FindTenant(ParseResult parsed)
        {
            var options = parsed.CommandResult.Command.Options.OfType<Option<string?>>();
            var tenant = options.FirstOrDefault(option => option.Name == "--tenant");
            return tenant is null ? null : parsed.GetValue(tenant);
        }

        private static string? ReadToken(string? file)
        {
            if (file is not null) return File.ReadAllText(file).Trim();
            return Environment.GetEnvironmentVariable(AdminToken.Variable) is { Length: > 0 } token
                ? token.Trim() : null;
        }
    }
}
