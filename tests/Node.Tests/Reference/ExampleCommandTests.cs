using System.CommandLine;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Faults;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Node.Tests.Tidiness;
using Weir.Node.Watch.Alerting;
using Weir.Support;

namespace Weir.Node.Tests.Reference;

/// <summary>Weir accepts the example commands of the documents and the help, including their values.</summary>
public sealed class ExampleCommandTests : FaultTrial
{
    /// <summary>The examples of all other pages must also work without systemd.</summary>
    private const string SystemdGuide = "docs/systemd.md";

    /// <summary>These pass their values on as text, so only a node can check them.</summary>
    private static readonly string[] Queries =
        ["logs", "tail", "errors", "patterns", "series", "ledger", "audit", "alerts silence"];

    private static readonly string[] Starts = ["run", "cluster create", "cluster join"];

    /// <summary>Stand-ins for the placeholders whose form is checked.</summary>
    private static readonly Dictionary<string, string> Samples = new()
    {
        ["ID"] = "300901077000", ["ROLLOUT"] = "7", ["SHELL"] = "bash", ["{…}"] = "{app=\"shop\"}",
        ["FILTER"] = "app=shop", ["https://…"] = "https://config.example.com", ["NAME"] = "PaymentFailed",
    };

    public override Task InitializeAsync() => StartAsync("""
        alerting {
          rule {
            name   = "PaymentFailed"
            filter = "payment"
          }
        }
        """);

    [Fact]
    public async Task Every_example_is_accepted()
    {
        var documented =
            from document in DocumentTests.Documents()
            where Path.GetFileName(document) != "command-line.md" // generated from the commands themselves
            from example in ExampleCommand.FindIn(File.ReadAllText(document))
            select (Place: Path.GetRelativePath(Repository.Root, document), Example: example);
        var inHelp = CommandGuide.Groups.SelectMany(group => group.Examples)
            .Select(line => (Place: "help", Example: new ExampleCommand(line["weir ".Length..])));
        var examples = documented.Concat(inHelp).DistinctBy(found => (found.Example, found.Place == SystemdGuide));
        var rejected = new List<string>();

        foreach (var (place, example) in examples)
        {
            var failure = await Record.ExceptionAsync(() => AssertAcceptedAsync(example, place == SystemdGuide));
            if (failure is not null) rejected.Add($"{place}: weir {example.Text}: {failure.Message}");
        }

        Assert.True(rejected.Count == 0, string.Join('\n', rejected));
    }

    [Theory]
    [InlineData("ledger --since", "7d", "7days")]
    [InlineData("ledger --by", "node", "planet")]
    [InlineData("audit", "app=shop", "timeout")]
    [InlineData("logs --since", "1h", "soon")]
    [InlineData("tail", "app=shop", "'{app='")]
    [InlineData("errors --since", "7d", "soon")]
    [InlineData("patterns --since", "7d", "soon")]
    [InlineData("series --drop", "'a.*'", "'a('")]
    [InlineData("alerts silence node=web-3 --for", "365d", "400d")]
    [InlineData("run config.alloy --spool.max-bytes", "1GiB", "1KiB")]
    [InlineData("cluster join TOKEN --store.copy", "3d", "3days")]
    [InlineData("cluster token --expires", "30d", "never")]
    [InlineData("cluster limit shop", "4MiB", "fast")]
    [InlineData("config apply configs --max-failures", "2%", "few")]
    [InlineData("status", "--check", "--chek")]
    public async Task A_wrong_value_is_rejected(string command, string right, string wrong)
    {
        await AssertAcceptedAsync(new($"{command} {right}"));

        Assert.NotNull(await Record.ExceptionAsync(() => AssertAcceptedAsync(new($"{command} {wrong}"))));
        Assert.NotNull(await Record.ExceptionAsync(() => AssertAcceptedAsync(new($"{command} {wrong}", true))));
    }

    [Fact]
    public void Examples_are_found_in_scripts_and_sentences()
    {
        const string Markdown = """
            ```sh
            sudo -u weir weir logs 'status>=500' \
              -C 3 | less   # weir prints it
            kubectl -n weir exec writer -- weir status && weir lanes > lanes.txt
            ```
            The user `weir` runs `sudo weir reload`, and weir reloads.
            """;

        var found = ExampleCommand.FindIn(Markdown).Select(example => string.Join(',', example.SplitWords()));

        Assert.Equal(["logs,status>=500,-C,3", "status", "lanes", "reload"], found);
    }

    private async Task AssertAcceptedAsync(ExampleCommand example, bool hasSystemd = false)
    {
        Errors.GetStringBuilder().Clear();
        var words = ForeignCommandLine.Translate("weir", example.SplitWords())
            .Select(word => Samples.GetValueOrDefault(word, word)).ToList();
        var root = WeirCommand.Create(hasSystemd);
        var command = root.Parse(words).CommandResult.Command;
        var path = CommandTree.Walk(root).FirstOrDefault(known => known.Command == command)?.Text ?? command.Name;
        if (example.IsInline) AllowOmissions(command, words);

        // Only parses: the real action could start a node or replace a service.
        ParseResult? parsed = null;
        command.SetAction(result => { parsed = result; });
        Assert.True(await InvokeAsync(root, [.. words]) == ExitCodes.Done, Errors.ToString());

        var arguments = words.Skip(path.Split(' ').Length).ToList();
        if (parsed is null || arguments.Count == 0) return; // --help, --version, or no values
        if (Starts.Contains(path)) await AssertSettingsAsync(command, arguments, example.IsInline);
        else if (Queries.Contains(path) && !words.Contains("--file")) await AssertNodeAcceptsAsync(words);
        else ExampleValues.AssertValid(parsed);
    }

    private static void AllowOmissions(Command command, List<string> words)
    {
        command.Validators.Clear();
        foreach (var argument in command.Arguments) argument.Arity = new(0, argument.Arity.MaximumNumberOfValues);
        foreach (var option in command.Options) option.Required = false;
        if (command.Options.Any(option => option.Name == words[^1])) words.RemoveAt(words.Count - 1);
    }

    private async Task AssertSettingsAsync(Command command, List<string> arguments, bool isInline)
    {
        var flags = new RunFlags();
        var reader = new RootCommand();
        if (command.Name == "join") reader.Add(command.Arguments[0]);
        flags.AddTo(reader);
        foreach (var option in command.Options.ExceptBy(reader.Options.Select(own => own.Name), other => other.Name))
            reader.Add(option);
        var problem = "";
        reader.SetAction(parsed => flags.TryRead(parsed, out _, out problem) ? ExitCodes.Done : ExitCodes.Misused);

        // Promtail's and Alloy's command lines require a configuration, which a sentence may leave out.
        if (isInline) arguments.RemoveAll(word => word.StartsWith(RunFlags.DialectName, StringComparison.Ordinal));
        Assert.True(await InvokeAsync(reader, [.. arguments]) == ExitCodes.Done, $"{problem}{Errors}");
    }

    /// <summary>Records the command's request and replays it, because a command such as tail never ends.</summary>
    private async Task AssertNodeAcceptsAsync(List<string> words)
    {
        int index;
        while ((index = words.FindIndex(word => word is "--addr" or "--token-file" or "--node")) >= 0)
            words.RemoveRange(index, 2);
        Time.Skip(Step); // refills the API's rate limit
        var recorder = new RequestRecorder(Admin.Client);
        await using var listener = await AdminRig.StartAsync(recorder);
        await InvokeAsync(WeirCommand.Create(), [.. words, "--addr", listener.Address.Authority]);
        Assert.True(recorder.Requests.Count > 0, Errors.ToString());

        foreach (var request in recorder.Requests)
        {
            var sending = Admin.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            using var response = await SkipUntilFinishedAsync("the node's response", sending);
            if (!response.IsSuccessStatusCode)
                Assert.Fail($"{request.RequestUri} {response.StatusCode} {await response.Content.ReadAsStringAsync()}");
        }
    }

    private sealed class RequestRecorder(HttpClient node) : IAdminRoutes
    {
        public List<HttpRequestMessage> Requests { get; } = [];

        public void Map(IEndpointRouteBuilder routes) => routes.Map("/{**path}", async context =>
        {
            var request = context.Request;
            if (request.Path == AlertRoutes.Path || request.Path == RuleRoutes.Path)
            {
                // A silence looks up its name before it sends its values.
                await context.Response.WriteAsync(await node.GetStringAsync(request.Path.Value));
                return;
            }

            Requests.Add(new(new HttpMethod(request.Method), $"{request.Path}{request.QueryString}"));
            await AdminServer.TextAsync(context, StatusCodes.Status409Conflict, "recorded");
        });
    }
}
