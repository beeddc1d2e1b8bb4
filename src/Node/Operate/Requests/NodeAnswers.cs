using System.Diagnostics.CodeAnalysis;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Requests;

/// <summary>Sends requests to other nodes on behalf of an API call, and relays or collects their answers.</summary>
internal static class NodeAnswers
{
    /// <summary>Header that names nodes whose part is missing from an answer, and why.</summary>
    public const string MissingHeader = "Weir-Missing";

    public const string OverviewPath = "/api/v1/overview";

    /// <summary>The maximum number of nodes that are asked concurrently: a quarter of a node's limit on open
    /// requests.</summary>
    private const int AskedMax = 256;

    /// <param name="node">The node's id or name.</param>
    /// <param name="convert">Makes the response, or returns null for a 404. Without it, the answer is passed on
    /// unchanged.</param>
    public static async Task AskAsync(
        HttpContext context, Participation cluster, string node, Request request,
        Func<NodeAnswer, object?>? convert = null)
    {
        if (!TryFind(cluster, node, out var id, out var problem))
        {
            await ErrorResponse.WriteAsync(context, StatusCodes.Status404NotFound, problem, CommandCatalogue.Nodes);
            return;
        }

        var answer = await cluster.Requests.AskAsync(id, request, context.RequestAborted);
        if (answer.IsError)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status502BadGateway, answer.Error);
            return;
        }

        if (convert is not null)
        {
            if (convert(answer) is { } converted) await AdminServer.JsonAsync(context, converted);
            else await AdminServer.TextAsync(context, StatusCodes.Status404NotFound, $"not found on node {node}");
            return;
        }

        context.Response.ContentType = "application/json; charset=utf-8";
        await context.Response.Body.WriteAsync(answer.Json, context.RequestAborted);
    }

    /// <summary>Asks all live nodes, many at the same time.</summary>
    /// <param name="make">Creates a separate request for each node, because a request gets an id when it is
    /// sent.</param>
    public static async Task<IReadOnlyList<(string Node, NodeAnswer Answer)>> AskAllAsync(
        Participation cluster, Func<Request> make, CancellationToken cancel)
    {
        var nodes = Roster.Read(cluster.Members).Running.Select(member => member.Id).ToArray();
        var answers = new (string Node, NodeAnswer Answer)[nodes.Length];
        await Parallel.ForAsync(
            0, nodes.Length, new ParallelOptions { MaxDegreeOfParallelism = AskedMax, CancellationToken = cancel },
            async (i, _) => answers[i] = (nodes[i], await cluster.Requests.AskAsync(nodes[i], make(), cancel)));
        return answers;
    }

    /// <summary>Counts the lines of streams on all live nodes.</summary>
    /// <param name="since">Hours since the Unix epoch.</param>
    /// <returns>The counts of each node that answered, and the errors of the others.</returns>
    public static async Task<(IReadOnlyList<StreamCounts> Counts, IReadOnlyList<string> Errors)> CountStreamsAsync(
        Participation cluster, string selector, int since, CancellationToken cancel)
    {
        var answers = await AskAllAsync(cluster, () => new Request
        {
            CountStreams = new CountStreams { Selector = selector, Since = since },
        }, cancel);
        return (
            [.. answers.Where(one => !one.Answer.IsError).Select(one => Read<StreamCounts>(one.Answer))],
            [
                .. answers.Where(one => one.Answer.IsError).Select(one => one.Answer.Error),
                .. cluster.Members.AreLinked ? DescribeAbsent(cluster) : [],
            ]);
    }

    /// <summary>Returns messages that name the absent nodes whose counts are missing from a sum. In a fleet without a
    /// broker, no other node has the current counts of an absent node.</summary>
    /// <param name="reported">The hosts whose last report is in the sum, by id.</param>
    /// <param name="isWanted">Selects nodes by id; null for all.</param>
    public static IEnumerable<string> DescribeAbsent(
        Participation cluster, IReadOnlyDictionary<string, string>? reported = null,
        Func<string, bool>? isWanted = null)
    {
        var roster = Roster.Read(cluster.Members);
        return roster.Gaps.Concat(roster.Nodes.Where(node => node.Absence?.HidesBacklog == true)
            .Where(node => isWanted?.Invoke(node.Id) != false)
            .Select(node => $"{node.Absence!.Describe()}: its lines are "
                + (reported?.ContainsKey(node.Id) == true ? "counted as of its last report" : "not counted"))
            .Order(StringComparer.Ordinal));
    }

    /// <summary>Sets <see cref="MissingHeader"/>. Other characters than printable ASCII, as in a localised error,
    /// become question marks.</summary>
    public static void NameMissing(HttpContext context, List<string> missing)
    {
        if (missing.Count == 0) return;
        context.Response.Headers[MissingHeader] =
            string.Concat(string.Join("; ", missing).Select(letter => letter is >= ' ' and <= '~' ? letter : '?'));
    }

    public static T Read<T>(in NodeAnswer answer) =>
        JsonText.Read<T>(answer.Json.Span);

    /// <param name="node">The node's id or name.</param>
    /// <param name="id">Null when false is returned.</param>
    /// <param name="problem">Explains that no node or several nodes match. Empty on success.</param>
    public static bool TryFind(
        Participation cluster, string node, [NotNullWhen(true)] out string? id, out string problem)
    {
        var names = cluster.Members.Names;
        var found = names.Find(node);
        id = found is [var only] ? only : null;
        problem = found.Count switch
        {
            1 => "",
            0 => $"node {node} is unknown or offline: see {CommandCatalogue.Nodes}",
            _ => $"{found.Count} nodes are named {node}: specify one of {string.Join(", ", found.Select(names.Of))}",
        };
        return id is not null;
    }
}
