using System.Net;
using System.Net.Sockets;
using Weir.Node.Collect.Sources;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.Application.Checking.Doctor;
using Weir.Node.Tests.Application.Wiring;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources;

/// <summary>A listening source needs its options, its component and one registration. No list names it.</summary>
public sealed class AddedSourceTests
{
    private readonly ConfigurationReader _reader = new(
        Stability.Experimental, new ConfigurationFormat(),
        new BrokenConfigurationTests.ScriptedHost())
    {
        Catalog = ComponentCatalog.Scan(
            typeof(Graph).Assembly, typeof(ConfigurationReader).Assembly, typeof(PostcardOptions).Assembly),
    };

    [Fact]
    public async Task Its_lines_reach_the_pipeline()
    {
        var port = LoopbackPort.Pick();
        using var client = new UdpClient();
        await using var graph = new ConfiguredGraph { Reader = _reader };
        graph.Makers["loki.source.postcard"] = host => new PostcardSource(host); // a real source has a Feature
        await graph.LoadAsync($$"""
            loki.source.postcard "s" {
              forward_to = [OUT]
              address    = "127.0.0.1:{{port}}"
            }
            """);
        await graph.HealthAsync("loki.source.postcard.s", $"{port}");

        await client.SendAsync("hello"u8.ToArray(), new IPEndPoint(IPAddress.Loopback, port));

        Assert.Equal(["hello {job=postcard}"], await graph.EntriesAsync());
    }

    [Theory]
    [InlineData("0.0.0.0:514", "udp", "port-clash")]
    [InlineData("127.0.0.1:514", "udp", "port-clash")]
    [InlineData("127.0.0.1:515", "udp", "")]
    public void The_doctor_checks_its_address(string address, string syslogProtocol, string expected)
    {
        var read = _reader.ReadFiles([new SourceFile("c.alloy", $$"""
            loki.source.postcard "s" {
              forward_to = [loki.echo.out.receiver]
              address    = "{{address}}"
            }
            loki.source.syslog "s" {
              forward_to = [loki.echo.out.receiver]
              listener {
                address  = ":514"
                protocol = "{{syslogProtocol}}"
              }
            }
            loki.echo "out" { }
            """)]);

        Assert.Equal(expected, string.Join(' ', read.Findings.Select(finding => finding.Code)));
    }

    [Fact]
    public void The_catalog_knows_its_arguments()
    {
        Assert.True(_reader.Catalog.HasArgument("loki.source.postcard.s", "address"));
        Assert.False(_reader.Catalog.HasArgument("loki.source.postcard.s", "use_incoming_timestamp"));
    }

    [Theory]
    [Trait("Kind", "Wording")]
    [InlineData("module.m/loki.source.gelf.s", true)]
    [InlineData("loki.source.syslog.s", true)]
    [InlineData("loki.source.file.s", false)]
    [InlineData("loki.source.unknown.s", false)]
    public void A_remedy_names_an_argument_only_for_a_source_that_has_it(string id, bool isNamed) => Assert.Equal(
        isNamed,
        LossFaults.TimestampsBehind.Create(id).FitTo(id, isPromtail: false).Remedy
            .Contains("use_incoming_timestamp", StringComparison.Ordinal));

    /// <summary><c>loki.source.postcard</c> receives one line in each UDP datagram.</summary>
    [Component("loki.source.postcard")]
    internal sealed record PostcardOptions : IListenerOptions, IValidated
    {
        /// <summary>Receivers of the lines.</summary>
        [Argument("forward_to", Required = true)]
        public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

        /// <summary>UDP address to listen on.</summary>
        [Argument("address")]
        public string Address { get; init; } = "127.0.0.1:5140";

        ListenerArguments IListenerOptions.Listener => new("address", IsUdp: true);

        public void Validate(OptionProblems problems)
        {
            if (!ListenAddress.TryParse(Address, out _)) problems.Add("address", "must be host:port");
        }
    }

    private sealed class PostcardSource(IComponentHost host) : Component<PostcardOptions>(host)
    {
        private readonly RunningArguments<PostcardOptions> _arguments = new();

        public override Task RunAsync(CancellationToken cancel) => _arguments.RunAsync(async (options, either) =>
        {
            try
            {
                await ListenAsync(options, either);
            }
            catch (Exception failed) when (failed is SocketException or ComponentException)
            {
                Host.Report([ListenErrors.Classify(failed, options.Address)]);
                await Task.Delay(ListenErrors.RetryDelay, Time, either);
            }
        }, cancel);

        protected override ValueTask ApplyAsync(PostcardOptions options, CancellationToken cancel) =>
            _arguments.ReplaceAsync(options, goesOn: false);

        private async Task ListenAsync(PostcardOptions options, CancellationToken cancel)
        {
            _ = ListenAddress.TryParse(options.Address, out var address);
            using var socket = await ListenSocket.OpenAsync(Host, address!, ProtocolType.Udp, cancel);
            Host.Report(HealthState.Healthy, $"listens on {socket.Socket.LocalEndPoint}");
            using var inlet = new FanOut(() => options.ForwardTo) { Source = Host };
            var labels = Labels.With(Labels.Empty, "job", "postcard");
            var buffer = new byte[ushort.MaxValue];
            while (true)
            {
                // A real source fills a batch with all that has arrived, as GelfSource does.
                var length = await socket.Socket.ReceiveAsync(buffer, socket.Token);
                var batch = new LogBatch();
                batch.Add(UnixNanoseconds.Of(Time.GetUtcNow()), labels, buffer.AsSpan(0, length), resume: 0);
                await inlet.SendAsync(batch, cancel);
            }
        }
    }
}
