using System.Globalization;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Tests.Delivery.Destinations;

/// <summary>What waits for an endpoint while its block is moved, named, given other credentials, removed and put
/// back.</summary>
public sealed class EndpointIdentityTests
{
    private const string Id = DeliveryFixture.Id;
    private const string Token = "X-Token";

    private static readonly TimeSpan Stored = TimeSpan.FromSeconds(2);

    private readonly LabelSets _labels = new();
    private readonly HashSet<string> _down = [];
    private readonly Dictionary<string, List<string>> _arrived = [];
    private MemorySpool _spool = new();
    private DateTimeOffset _now = new(2024, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private long _lines;

    [Fact]
    public void Blocks_in_another_order_keep_their_backlogs_under_their_own_credentials()
    {
        EndpointOptions[] endpoints = [At("one", "x", "red"), At("one", "y", "blue")];
        _down.UnionWith(["one red", "one blue"]);

        Live(async node =>
        {
            await node.ApplyAsync(endpoints);
            await node.SendAsync();
            _down.Remove("one red");
            await node.DeliveredAsync(except: 1);
            await node.ApplyAsync([endpoints[1], endpoints[0]]);
            await node.SendAsync();
        });
        Live(async node =>
        {
            await node.ApplyAsync([endpoints[1], endpoints[0]]);
            _down.Clear();
            await node.DeliveredAsync();
        });

        Assert.Equal(("1 2", "1 2"), (Arrived("one red"), Arrived("one blue")));
    }

    [Theory]
    [InlineData("", "named", false)]
    [InlineData("", "named", true)]
    [InlineData("named", "", false)]
    [InlineData("named", "", true)]
    [InlineData("named", "renamed", false)]
    [InlineData("named", "renamed", true)]
    public void A_new_name_takes_the_backlog_along_and_in_order(string before, string after, bool restarts)
    {
        _down.Add("one red");

        Live(async node =>
        {
            await node.ApplyAsync([At("one", before, "red"), At("two", "", "red")]);
            await node.SendAsync();
            if (!restarts) await RenameAsync(node);
        });
        if (restarts) Live(RenameAsync);

        Assert.Equal(("1 2", "1 2"), (Arrived("one red"), Arrived("two red")));

        async Task RenameAsync(Node node)
        {
            await node.ApplyAsync([At("two", "", "red"), At("one", after, "red")]);
            await node.SendAsync();
            _down.Clear();
            await node.DeliveredAsync();
        }
    }

    [Fact]
    public void Other_credentials_and_another_url_under_the_same_name_get_the_backlog()
    {
        _down.UnionWith(["one red", "two red"]);

        Live(async node =>
        {
            await node.ApplyAsync([At("one", "", "red"), At("two", "named", "red")]);
            await node.SendAsync();
        });
        Live(async node =>
        {
            await node.ApplyAsync([At("one", "", "green"), At("three", "named", "red")]);
            await node.DeliveredAsync();
        });

        Assert.Equal(("1", "1"), (Arrived("one green"), Arrived("three red")));
    }

    [Fact]
    public void Of_two_endpoints_at_one_address_none_gets_what_waits_under_a_name_that_is_gone()
    {
        _down.UnionWith(["one red", "one blue"]);
        Live(async node =>
        {
            await node.ApplyAsync([At("one", "x", "red"), At("one", "y", "blue")]);
            await node.SendAsync();
            await node.ApplyAsync([At("one", "x", "red"), At("one", "z", "blue")]);
            _down.Clear();
            await node.DeliveredAsync(except: 1);
            await node.ApplyAsync([At("one", "w", "red")]); // y may have been either
            await node.DeliveredAsync(except: 1);
        });

        Assert.Equal(("1", ""), (Arrived("one red"), Arrived("one blue")));
        Live(async node =>
        {
            await node.ApplyAsync([At("one", "w", "red"), At("one", "y", "blue")]);
            await node.DeliveredAsync();
        });
        Assert.Equal(("1", "1"), (Arrived("one red"), Arrived("one blue")));
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void Whatever_becomes_of_the_blocks_each_line_reaches_each_endpoint_it_was_taken_for_once() =>
        Fuzz.Run(300, random =>
    {
        var servers = Enumerable.Range(0, 5).Select(i => new Server(i)).ToArray();
        var expected = servers.ToDictionary(server => server.Key, _ => new List<string>());
        var configured = servers.ToList();
        _spool = new MemorySpool();
        _arrived.Clear();
        _lines = 0;
        for (var life = 0; life < 3; life++)
        {
            Live(async node =>
            {
                for (var step = 0; step < 5; step++)
                {
                    Change(configured, servers, random);
                    await node.ApplyAsync([.. configured.Select(server => server.Options)]);
                    if (configured.Count == 0) continue;
                    var line = await node.SendAsync();
                    foreach (var server in configured) expected[server.Key].Add(line);
                    if (random.Next(3) == 0) await Task.Delay(TimeSpan.FromMinutes(random.Next(3)), node.Time);
                }
            });
        }

        _down.Clear();
        Live(async node =>
        {
            await node.ApplyAsync([.. servers.OrderBy(_ => random.Next()).Select(server => server.Options)]);
            await node.DeliveredAsync();
        });

        foreach (var server in servers)
            Assert.Equal(string.Join(' ', expected[server.Key]), string.Join(' ', _arrived[server.Key].Order(Numbers)));
    });

    private static Comparer<string> Numbers { get; } = Comparer<string>.Create((one, other) =>
        int.Parse(one, CultureInfo.InvariantCulture).CompareTo(int.Parse(other, CultureInfo.InvariantCulture)));

    private void Change(List<Server> configured, Server[] servers, Random random)
    {
        var server = servers[random.Next(servers.Length)];
        switch (random.Next(5))
        {
            case 0: (configured[0], configured[^1]) = (configured[^1], configured[0]); break;
            case 1: server.Rename(random); break;
            case 2: server.Rotate(); break;
            case 3 when configured.Count > 1 && configured.Remove(server): break;
            case 3 when !configured.Contains(server): configured.Add(server); break;
            case 4: if (!_down.Remove(server.Key)) _down.Add(server.Key); break;
        }
    }

    private static EndpointOptions At(string host, string name, string token) => new()
    {
        Url = $"http://{host}/loki/api/v1/push",
        Name = name,
        Headers = new Dictionary<string, string> { [Token] = token },
    };

    private string Arrived(string server) => string.Join(' ', _arrived.GetValueOrDefault(server) ?? []);

    private ScriptedPushClient Open(EndpointOptions endpoint)
    {
        // Of a rotated token the first word tells whose it is.
        var server = $"{new Uri(endpoint.Url).Host} {endpoint.Headers[Token].Split('/')[0]}";
        if (!_arrived.TryGetValue(server, out var lines)) _arrived[server] = lines = [];
        return new ScriptedPushClient((push, _) =>
        {
            if (_down.Contains(server)) return ValueTask.FromResult(ScriptedPushClient.Status(503));
            lines.AddRange(push.Entries.Select(entry => entry.Line));
            return ValueTask.FromResult(ScriptedPushClient.Accepted);
        });
    }

    /// <summary>One life of a node over the spool.</summary>
    private void Live(Func<Node, Task> body)
    {
        var time = new ManualTime(_now);
        _spool.Time = time;
        var ended = new Schedule(1).Run(time, TimeSpan.FromDays(1), async () =>
        {
            var events = new NodeEvents(new RecordingLog(), new MetricRegistry());
            var delivery = new NodeDelivery(_spool, _labels, events, time, new Random(1));
            await delivery.StartAsync(default);
            var component = new WriteComponent(
                new RecordingHost(Id, time), delivery, Open, (_, _) => new ScriptedLogQuery(() => [])
                {
                    Instead = _ => ScriptedLogQuery.Status(403),
                });
            await body(new Node(this, delivery, component, time));
            await component.DisposeAsync();
            await delivery.DisposeAsync();
        });
        _now = time.GetUtcNow() + TimeSpan.FromSeconds(1);
        Assert.True(ended, "the node did not end within a day");
    }

    private sealed record Node(
        EndpointIdentityTests Test, NodeDelivery Delivery, WriteComponent Component, ManualTime Time)
    {
        public ValueTask ApplyAsync(EndpointOptions[] endpoints) =>
            Component.ApplyAsync((object)new WriteOptions { Endpoints = endpoints }, default);

        /// <summary>Sends the next line; returns when the spool has it.</summary>
        public async Task<string> SendAsync()
        {
            var line = (++Test._lines).ToString(CultureInfo.InvariantCulture);
            using var inlet = Delivery.ReceiverOf(Id).Open();
            var batch = new LogBatch(256, 4);
            batch.Add(Test._lines, Test._labels.Of([new Label("job", "test")]), Encoding.UTF8.GetBytes(line), 0);
            await inlet.SendAsync(batch, default);
            await Task.Delay(Stored, Time);
            return line;
        }

        /// <param name="except">Lanes that still owe something.</param>
        public async Task DeliveredAsync(int except = 0)
        {
            do await Task.Delay(TimeSpan.FromSeconds(5), Time);
            while (Delivery.Lanes.Count(lane => lane.BacklogFragments > 0) > except);
        }
    }

    /// <summary>An endpoint with a history. The first two are told apart by their names, which stay.</summary>
    private sealed class Server(int number)
    {
        private readonly string _host = number < 2 ? "shared" : $"host{number}";
        private string _name = number < 2 ? $"shared{number}" : "";
        private int _changes;

        public string Key => $"{_host} token{number}";

        public EndpointOptions Options => At(_host, _name, $"token{number}/{_changes}");

        public void Rename(Random random)
        {
            if (number >= 2) _name = random.Next(3) == 0 ? "" : $"name{number}.{random.Next(4)}";
        }

        public void Rotate() => _changes++;
    }
}
