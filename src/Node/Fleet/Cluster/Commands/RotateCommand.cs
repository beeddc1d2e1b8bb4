using System.CommandLine;
using System.CommandLine.Parsing;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster rotate</c>: replaces the cluster key in two steps.</summary>
internal sealed class RotateCommand
{
    private const string Started = """
        The key rotation has started. Hosts renew their certificates by themselves, and old join tokens no longer work.
        Next:
          1. Check `weir cluster hosts`, and revoke any host that is not yours.
          2. Create new tokens with `weir cluster token`, and replace the old ones.
          3. Run `weir cluster rotate --finish`. Until then, old host certificates and operator and reader tokens work.
        """;

    private readonly Option<string[]> _writers = new("--writer")
    {
        Description = "The id of a writer that receives the new key; can be repeated. This writer always receives it. "
            + "All others are removed from the cluster.",
    };

    private readonly Option<bool> _yes = new("--yes")
    {
        Description = "Give the new key to all known writers without asking. After a leak, use --writer instead.",
    };

    private readonly Option<bool> _finish = new("--finish")
    {
        Description = "Reject all old certificates and tokens from now on. Fails while a node lacks the new key.",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "With --finish: finish although nodes lack the new key. They must join again.",
    };

    private readonly Option<string?> _storage = ClusterCommand.StorageOption();

    public Command Create()
    {
        var command = new Command("rotate", "Replace the cluster key, certificates and tokens. Run it on a writer.")
        {
            _writers, _yes, _finish, _force, _storage,
        };
        command.Validators.Add(Validate);
        command.SetAction((parsed, cancel) => ClusterCommand.RunAsync(parsed, () => RunAsync(parsed, cancel)));
        return command;
    }

    private void Validate(CommandResult parsed)
    {
        int Count(params Option[] options) => options.Count(one => parsed.GetResult(one) is { Implicit: false });
        if (Count(_writers, _yes, _finish) > 1) parsed.AddError("--writer, --yes and --finish are mutually exclusive");
        else if (Count(_force) > Count(_finish)) parsed.AddError("--force requires --finish");
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancel)
    {
        var member = ClusterCommand.ReadMembership(InstalledService.StorageOr(parsed.GetValue(_storage)));
        if (!member.IsWriter) throw new EnrolmentException("this node is a host; run the command on a writer");
        var screen = Screen.Of(parsed.InvocationConfiguration.Output);
        var order = new RotationOrder
        {
            Finishes = parsed.GetValue(_finish), IsForced = parsed.GetValue(_force),
            Writers = { parsed.GetValue(_writers) ?? [] },
        };
        if (order is { Finishes: false, Writers.Count: 0 })
        {
            var known = await SendAsync(member, order, screen, cancel);
            if (!parsed.GetValue(_yes))
            {
                Print(known, member, screen);
                await ConfirmAsync(parsed.InvocationConfiguration.Error, cancel);
            }

            order.Writers.Add(known.Nodes.Select(writer => writer.Id));
        }

        var answer = await SendAsync(member, order, screen, cancel);
        await screen.Output.WriteLineAsync(!order.Finishes ? Started
            : "The key rotation is finished. Old certificates and tokens are rejected. Back up the writers again.");
        if (answer.Nodes.Count == 0) return ExitCodes.Done;
        await screen.Output.WriteLineAsync(order.Finishes
            ? "\nThese nodes have not confirmed it. When one returns, `weir status` shows whether it must join again."
            : "\nThese writers do not have the new key yet. They fetch it when they reach another writer.");
        Print(answer, member, screen);
        return ExitCodes.Done;
    }

    private static async Task ConfirmAsync(TextWriter errors, CancellationToken cancel)
    {
        await errors.WriteLineAsync("\nCheck each id: this command marks a writer's own id when you run it there.\n"
            + "Leave out any writer that is not yours, or whose storage folder has leaked.");
        if (Console.IsInputRedirected
            || !await Confirmation.AskAsync("Give the new key to all these writers?", Console.In, errors, cancel))
            throw new EnrolmentException("nothing has changed; confirm writers with --writer ID, or all with --yes");
    }

    private static async Task<RotationAnswer> SendAsync(
        Membership member, RotationOrder order, Screen screen, CancellationToken cancel)
    {
        var answer = await LocalWriter.CallAsync(
            member, "key rotation", (writer, options) => writer.RotateKeyAsync(order, options), cancel);
        if (answer.Problem.Length == 0) return answer;
        if (answer.Nodes.Count > 0) Print(answer, member, screen);
        throw new EnrolmentException(Readable.Line(answer.Problem));
    }

    private static void Print(RotationAnswer answer, Membership member, Screen screen)
    {
        var table = new TextTable("node", new Column("id") { IsWhole = true }, "role", "address", "status");
        foreach (var node in answer.Nodes)
        {
            table.Add(
                node.Name, node.Id, node.IsWriter ? "writer" : "host", node.Address.Length > 0 ? node.Address : "-",
                node.Id == member.Id ? "this writer" : node.Problem.Length > 0 ? node.Problem : "ready");
        }

        table.Print(screen);
        if (answer.Omitted > 0) screen.WriteLine($"and {answer.Omitted} more");
    }
}
