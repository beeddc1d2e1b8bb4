using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Docker;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Setups;

/// <summary>Runs the files of this folder with a real engine. Only addresses, paths and intervals are changed.
/// </summary>
public abstract class SetupTrial(EngineFixture engine, QueriedLoki loki) : SinkTrial, IClassFixture<QueriedLoki>
{
    protected const string Project = "com.docker.compose.project";
    protected const string Service = "com.docker.compose.service";

    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly List<string> _containers = [];
    private readonly string _tenant = $"t{Guid.NewGuid():N}";

    /// <summary>Stands for the port of Alloy or Promtail, which other tests may use.</summary>
    protected int Port { get; } = LoopbackPort.Pick();

    public override async Task DisposeAsync()
    {
        foreach (var id in _containers) await engine.RemoveAsync(id);
        await base.DisposeAsync();
    }

    /// <summary>Starts a container that writes these lines.</summary>
    /// <returns>Its id.</returns>
    protected async Task<string> StartContainerAsync(string name, string script, params string[] labels)
    {
        // They live on: what ends before Weir has ever seen a container is history to it.
        var id = await engine.StartNamedAsync(name, $"trap 'exit 0' TERM; {script}; sleep 600 & wait", labels);
        _containers.Add(id);
        return id;
    }

    /// <summary>Runs a command of Docker's client.</summary>
    protected Task<(int ExitCode, string Output, string Errors)> RunDockerAsync(params string[] arguments) =>
        WeirCommand.RunProgramAsync("docker", ["--host", engine.Host, .. arguments]);

    /// <summary>Makes a running container log a line.</summary>
    protected async Task LogAsync(string container, string line) => Assert.Equal(
        (0, "", ""), await RunDockerAsync("exec", container, "sh", "-c", $"echo '{line}' > /proc/1/fd/1"));

    /// <summary>Starts Weir under another program's name, and waits until it is ready on <see cref="Port"/>.</summary>
    /// <param name="command">The program and its arguments, as a shell would split them.</param>
    /// <param name="environment">As <c>NAME=value</c>.</param>
    protected async Task<WeirProcess> StartAsAsync(string command, params string[] environment)
    {
        await loki.AttachAsync(Sink, _tenant);
        var weir = WeirProcess.RunAs("/usr/bin/env", Folder, [.. environment, .. Link(command)]);
        try
        {
            await Eventually.SeeAsync("the start", IsReadyAsync, isReady => isReady || weir.HasExited);
            Assert.False(weir.HasExited, weir.Log);
            return weir;
        }
        catch
        {
            await weir.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a command to its end under another program's name.</summary>
    protected Task<(int ExitCode, string Output, string Errors)> RunAsAsync(string command) =>
        WeirCommand.RunProgramAsync("/usr/bin/env", Link(command));

    /// <summary>Sends a request to the published port.</summary>
    /// <param name="method">Null for GET.</param>
    protected async Task<(HttpStatusCode Status, string Text)> RequestAsync(
        string path, string? token = null, HttpMethod? method = null)
    {
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{Port}") };
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, path);
        if (token is not null) request.Headers.Authorization = new("Bearer", token);
        using var answer = await client.SendAsync(request);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>Both kinds of health check: <c>wget --spider</c>, and <c>curl | grep</c>.</summary>
    protected async Task AssertProbeAsync(string path, string words)
    {
        await Eventually.SeeAsync($"{words} at {path}", () => RequestAsync(path),
            answer => answer.Status == HttpStatusCode.OK && answer.Text.Contains(words, StringComparison.Ordinal));
        Assert.Equal(HttpStatusCode.OK, (await RequestAsync(path, method: HttpMethod.Head)).Status);
    }

    /// <summary>Waits until each of these counters is above zero.</summary>
    protected async Task AssertCountedAsync(params string[] metrics)
    {
        foreach (var name in metrics)
        {
            await Eventually.SeeAsync(name, () => RequestAsync("/metrics"),
                page => Regex.IsMatch(page.Text, $"^{name}({{.*}})? [1-9]", RegexOptions.Multiline));
        }
    }

    /// <summary>Waits until a query has as many lines or values as expected, and compares them.</summary>
    protected async Task AssertQueryAsync(string query, params string[] expected)
    {
        var route = query.StartsWith('{') ? "query_range" : "query";
        var found = await Eventually.SeeAsync(
            query, async () => ListValues(await AskLokiAsync($"{route}?query={Uri.EscapeDataString(query)}")),
            values => values.Count >= expected.Length);
        Assert.Equal(expected.Order(), found.Order());
    }

    protected Task<JsonNode?> AskLokiAsync(string path) => loki.GetAsync(path, _tenant);

    /// <summary>Copies a file of this folder, with the addresses of this test.</summary>
    /// <param name="more">Further texts of the file, and what stands for them here.</param>
    /// <returns>Path of the copy.</returns>
    protected async Task<string> CopyAsync(string setup, params (string Text, string Here)[] more)
    {
        var text = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Setups", setup));
        (string Text, string Here)[] all =
        [
            ("unix:///var/run/docker.sock", engine.Host),
            ("http://loki:3100/loki/api/v1/push", $"{Sink.PushUrl}"),
            .. more,
        ];
        foreach (var (there, here) in all) text = text.Replace(there, here, StringComparison.Ordinal);
        return Configure(text, setup);
    }

    /// <summary>Waits until so many lines have arrived.</summary>
    /// <param name="log">What is shown where some are missing.</param>
    protected Task ArrivedAsync(int lines, Func<string> log) =>
        Sink.WaitAsync(_ => Delivered().Count >= lines, Patience, () => $"{lines} lines:\n{log()}");

    /// <returns>Streams and lines, sorted; journald's own are left out.</returns>
    protected List<(string Stream, string Line)> Delivered() =>
    [
        .. Sink.Arrivals.Select(arrival => (arrival.Stream, arrival.Line))
            .Where(arrival => !arrival.Item1.Contains("loki.source.journal", StringComparison.Ordinal)
                || arrival.Line.StartsWith("of ", StringComparison.Ordinal))
            .Order(),
    ];

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            return (await RequestAsync("/ready")).Status == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false; // it does not listen yet
        }
    }

    private static List<string> ListValues(JsonNode? data) =>
    [
        .. data!["result"]!.AsArray()
            .SelectMany(stream => stream!["values"]?.AsArray().ToList() ?? [stream["value"]])
            .Select(value => (string)value![1]!),
    ];

    /// <summary>Replaces the program of a command by a link to Weir that has its name.</summary>
    private string[] Link(string command)
    {
        var words = command.Split(' ');
        words[0] = Path.Combine(Folder, words[0]);
        if (!File.Exists(words[0])) File.CreateSymbolicLink(words[0], WeirProcess.Binary);
        return words;
    }
}
