using System.CommandLine;
using Weir.Node.Admin;

namespace Weir.Node.Commands;

/// <summary><c>weir drain NODE</c>: a node hands its shards back, finishes what is in flight, and ends.</summary>
internal static class DrainCommand
{
    /// <param name="terminal">Where somebody can be asked; null: nobody is there.</param>
    public static Command Create(TextReader? terminal)
    {
        var options = new AdminClient.Options();
        var node = new Argument<string?>("NODE")
        {
            Description = "Name or id of the node; without it the one that is asked. A terminal asks back first.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var yes = new Option<bool>("--yes", "-y") { Description = "Drain the node that is asked without asking back." };
        var command = new Command("drain", "Let a node hand back its shards, finish and end, as SIGTERM does.")
        {
            node, yes,
        };
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var wanted = parsed.GetValue(node);
            if (wanted is null)
            {
                var cluster = await client.GetAsync<ClusterAnswer>("/api/v1/cluster", token);
                wanted = cluster.Node;
                var name = AdminClient.NamesOf(cluster.Members).Of(wanted);
                // A script or a preStop hook has nobody to ask, and means it.
                if (terminal is not null && !parsed.GetValue(yes) && !await Confirmation.AskAsync(
                    $"Drain {name}, the node that is asked? It hands back its shards and ends.", terminal, client,
                    token))
                {
                    client.Errors.WriteLine("weir: nothing is drained");
                    return ExitCodes.Failed;
                }
            }

            var names = await client.GetNamesAsync(token); // first: the node that is asked may be the one that ends
            var drained = await client.PostAsync<DrainAnswer>(
                $"/api/v1/nodes/{Uri.EscapeDataString(wanted)}/drain", null, token);
            client.Output.WriteLine($"node {names.Of(drained.Node)} drains, and ends");
            return ExitCodes.Done;
        }, cancel));
        return command;
    }
}
