using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Retries;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.DeadLetters;

/// <summary>A dead letter as the API returns it.</summary>
/// <param name="Id">Identifies the dead letter on its node. Pass a page's last id as <c>after</c> to get the next
/// page.</param>
/// <param name="Node">The node that stores the dead letter.</param>
internal sealed record DeadLetterAnswer(
    long Id, string Node, string Destination, string Endpoint, string Tenant, string Reason, int StatusCode,
    string Detail, DateTimeOffset At, int Entries, int LineBytes, DateTimeOffset Oldest, DateTimeOffset Newest)
{
    /// <summary>The name of the node that stores the dead letter.</summary>
    public string? NodeName { get; init; }

    /// <summary>Says when the letter is tried again. Null if it waits for an operator.</summary>
    public string? NextStep { get; init; }

    /// <summary>The earliest time of the <see cref="NextStep"/>. Null if that waits for an event.</summary>
    public DateTimeOffset? NextAttemptAt { get; init; }

    public static DeadLetterAnswer Of(string node, LetterHeader header, PlannedRetry? retry) =>
        Of(node, new StoredDeadLetter(header.Id, header.Letter)) with
        {
            NextStep = retry?.Text, NextAttemptAt = retry?.At,
        };

    public static DeadLetterAnswer Of(string node, StoredDeadLetter stored)
    {
        var letter = stored.Letter;
        return new DeadLetterAnswer(
            stored.Id, node, letter.Lane.Destination, DisplayUrl.ShowEndpoint(letter.Lane.Endpoint),
            letter.Lane.Tenant, letter.Reason,
            letter.StatusCode, letter.Detail, letter.At, letter.Facts.Entries, letter.Facts.LineBytes,
            UnixNanoseconds.ToTime(letter.Facts.TimestampMin), UnixNanoseconds.ToTime(letter.Facts.TimestampMax));
    }
}

/// <summary>The dead letters that a request resends or discards.</summary>
/// <param name="Node">The node that stores the dead letters. Null means the node that receives the request.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ChosenLetters(IReadOnlyList<long> Ids, string? Node = null);

/// <summary><c>/api/v1/deadletters</c>: lists, shows, resends and discards the dead letters of all nodes.</summary>
/// <param name="letters">The dead letters in RabbitMQ. Null if there is no broker.</param>
/// <param name="directories">Null unless this node is a writer of a fleet.</param>
internal sealed class DeadLetterRoutes(
    Participation cluster, NodeDelivery delivery, IBrokerDeadLetters? letters, Directories? directories) : IAdminRoutes
{
    /// <summary>The node name that the API uses for dead letters stored in RabbitMQ.</summary>
    public const string Broker = "@broker";

    /// <summary>The highest and default <c>limit</c> for the dead letters in one response. A response exceeds its limit
    /// only to keep together the dead letters of different nodes that have the same id.</summary>
    public const int LettersMax = 1000;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v1/deadletters", ListAsync).Describe(static () => new(
            "listDeadLetters", "List the dead letters of all nodes, by id", typeof(List<DeadLetterAnswer>),
            ApiParameter.Integer("after", "The last id of the previous page.", 0),
            ApiParameter.Integer("limit", "The size of a page. Letters that share an id stay together.", 1, LettersMax),
            ApiParameter.Node, ApiParameter.Tenant));
        routes.MapGet("/api/v1/deadletters/{id:long}", ShowAsync).Describe(static () => new(
            "getDeadLetter", "Get a dead letter with a page of its entries", typeof(DeadLetterContent),
            ApiParameter.Text("node", "The node that stores it. Default: the responding node."),
            ApiParameter.Integer("from", "The number of entries to skip.", 0, int.MaxValue), ApiParameter.Tenant));
        routes.MapPost("/api/v1/deadletters/resend", ResendAsync).Describe(static () => new(
            "resendDeadLetters", "Send dead letters again", typeof(ResendAnswer)) { Body = typeof(ChosenLetters) });
        routes.MapPost("/api/v1/deadletters/discard", DiscardAsync).Describe(static () => new(
            "discardDeadLetters", "Delete dead letters", typeof(DiscardAnswer)) { Body = typeof(ChosenLetters) });
    }

    private async Task ListAsync(HttpContext context)
    {
        _ = long.TryParse(context.Request.Query["after"], CultureInfo.InvariantCulture, out var after);
        if (!int.TryParse(context.Request.Query["limit"], CultureInfo.InvariantCulture, out var limit))
            limit = LettersMax;
        var tenants = TenantSelections.Read(context, delivery);
        var wanted = context.Request.Query["node"].ToString();
        var ofBroker = wanted is "" or Broker ? letters : null;
        List<string> nodes = [];
        var roster = Roster.Read(cluster.Members, tenants?.Tenants, IsConfined(context));
        if (wanted.Length == 0) nodes.AddRange(roster.Running.Select(member => member.Id));
        else if (NodeAnswers.TryFind(cluster, wanted, out var id, out var problem)) nodes.Add(id);
        else if (ofBroker is null)
        {
            await ErrorResponse.WriteAsync(context, StatusCodes.Status404NotFound, problem, CommandCatalogue.Nodes);
            return;
        }

        var answers = await Task.WhenAll(nodes.Select(node => cluster.Requests.AskAsync(node, new Request
        {
            ListDeadLetters = new ListDeadLetters { After = after, Limit = limit, Tenants = tenants },
        }, context.RequestAborted).AsTask()));
        var missing = answers.Where(answer => answer.IsError).Select(answer => answer.Error).ToList();
        if (wanted.Length == 0) missing.AddRange(roster.DescribeBacklogGaps());
        var found = answers.Where(answer => !answer.IsError).SelectMany(answer =>
            NodeAnswers.Read<List<DeadLetterAnswer>>(answer)).ToList();
        try
        {
            if (ofBroker is not null)
            {
                var stored = await ofBroker.ListAsync(after, limit, context.RequestAborted);
                found.AddRange(stored.Letters.Select(letter => DeadLetterAnswer.Of(Broker, letter)));
                var hidesOthers = tenants is not null && stored.Letters.Count >= limit;
                if (stored.HasUnread || hidesOthers)
                {
                    missing.Add(
                        $"{Broker}: too many dead letters to read at once: repeat the request to see others");
                }
            }
        }
        catch (IOException failure)
        {
            missing.Add($"{Broker}: {failure.Message}");
        }

        NodeAnswers.NameMissing(context, missing);
        var page = Page(found.FindAll(letter => IsWanted(letter, tenants)), limit);
        await AdminServer.JsonAsync(context, page.ConvertAll(letter => AddNames(letter, roster.Names, context)));
    }

    /// <summary>Sorts the dead letters of all nodes by id and cuts them to a page. The next page starts after the last
    /// id, so letters with the same id stay together even if that exceeds the limit.</summary>
    private static List<DeadLetterAnswer> Page(List<DeadLetterAnswer> found, int limit)
    {
        var letters = found.OrderBy(letter => letter.Id).ThenBy(letter => letter.Node, StringComparer.Ordinal).ToList();
        if (letters.Count <= limit) return letters;
        var last = letters[limit - 1].Id;
        return [.. letters.TakeWhile(letter => letter.Id <= last)];
    }

    private async Task ShowAsync(HttpContext context)
    {
        var id = long.Parse((string)context.Request.RouteValues["id"]!, CultureInfo.InvariantCulture);
        var node = context.Request.Query["node"].ToString();
        _ = int.TryParse(context.Request.Query["from"], CultureInfo.InvariantCulture, out var from);
        var tenants = TenantSelections.Read(context, delivery);
        if (node != Broker || letters is null)
        {
            await NodeAnswers.AskAsync(
                context, cluster, node.Length > 0 ? node : cluster.Self.Id,
                new Request { ShowDeadLetter = new ShowDeadLetter { Id = id, From = from } },
                answer => Present(NodeAnswers.Read<DeadLetterContent>(answer)));
            return;
        }

        await AskBrokerAsync(context, async () => await letters.FindAsync(id, context.RequestAborted) is { } found
            ? Present(DeadLetterContent.Of(Broker, found, from)) : null);

        DeadLetterContent? Present(DeadLetterContent content) => IsWanted(content.Letter, tenants)
            ? content with { Letter = AddNames(content.Letter, cluster.Members.Names, context) } : null;
    }

    private static bool IsConfined(HttpContext context) => context.Features.Get<TenantScope>() is not null;

    private static bool IsWanted(DeadLetterAnswer letter, TenantSelection? tenants) =>
        tenants is null || tenants.Find(letter.Destination, letter.Tenant) is not null;

    /// <summary>Adds the node's name, and replaces the opaque name by which a host knows the endpoint with its real
    /// name. A reader with tenants sees no endpoints.</summary>
    private DeadLetterAnswer AddNames(DeadLetterAnswer letter, NodeNames names, HttpContext context)
    {
        var revealed = directories?.Reveal(letter.Endpoint)?.Name;
        var endpoint = revealed is null ? letter.Endpoint : DisplayUrl.ShowEndpoint(revealed);
        return letter with { NodeName = names.Of(letter.Node), Endpoint = IsConfined(context) ? "" : endpoint };
    }

    /// <param name="ask">Queries the broker. Returns null if the dead letter does not exist.</param>
    private static async Task AskBrokerAsync(HttpContext context, Func<Task<object?>> ask)
    {
        try
        {
            if (await ask() is { } answer) await AdminServer.JsonAsync(context, answer);
            else
            {
                await AdminServer.TextAsync(context, StatusCodes.Status404NotFound,
                    "dead letter not found in the broker: see /api/v1/deadletters");
            }
        }
        catch (IOException failure)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status502BadGateway, failure.Message);
        }
    }

    private Task ResendAsync(HttpContext context) => SteerAsync(
        context, ids => new Request { ResendDeadLetters = new ResendDeadLetters { Ids = { ids } } },
        async (broker, ids) => new ResendAnswer(await broker.ResendAsync([.. ids], context.RequestAborted)));

    private Task DiscardAsync(HttpContext context) => SteerAsync(
        context, ids => new Request { DiscardDeadLetters = new DiscardDeadLetters { Ids = { ids } } },
        async (broker, ids) => new DiscardAnswer(await broker.DiscardAsync([.. ids], context.RequestAborted)));

    /// <param name="request">Creates the request for dead letters that a node stores.</param>
    /// <param name="ask">Performs the action on dead letters that the broker stores.</param>
    private async Task SteerAsync(
        HttpContext context, Func<IReadOnlyList<long>, Request> request,
        Func<IBrokerDeadLetters, IReadOnlyList<long>, Task<object?>> ask)
    {
        try
        {
            var wanted = await JsonText.ReadAsync<ChosenLetters>(context.Request);
            var ids = wanted?.Ids ?? [];
            if (wanted?.Node == Broker && letters is not null)
            {
                await AskBrokerAsync(context, () => ask(letters, ids));
                return;
            }

            await NodeAnswers.AskAsync(context, cluster, wanted?.Node ?? cluster.Self.Id, request(ids));
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                "the body must be JSON, {\"ids\": [1, 2], \"node\": \"…\"}, with the ids that /api/v1/deadletters "
                + "lists for that node");
        }
    }
}
