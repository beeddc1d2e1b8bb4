using System.Diagnostics;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Weir.Bench.Throughput;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Bench.Fleet;

/// <summary>The host's side of the protocol, without sources and spool: a certificate, a connection, a link with
/// reports, and the offers of one lane. It answers only two requests, and any failure ends the run.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal sealed class LightHost(int number, TokenContent token) : IAsyncDisposable
{
    private readonly string _name = $"light-{number}";
    private readonly LogLines _lines = new(FedFile.LineBytes, number);
    private readonly DateTimeOffset _startedAt = TimeProvider.System.GetUtcNow();
    private readonly SemaphoreSlim _sending = new(1);
    private Func<NodeMessage, Task> _answerAsync = _ => Task.CompletedTask;
    private readonly Dictionary<string, WriterChannel> _channels = [];
    private string _owner = token.Addresses[number % token.Addresses.Count];
    private string _id = "";
    private SslStreamCertificateContext? _certificate;
    private LaneCall? _call;
    private FleetDirectory _directory = new();
    private CancellationTokenSource _stop = new(); // ends the link
    private Task _linked = Task.CompletedTask;

    public LightCounts Counts { get; } = new();

    /// <summary>An encoded <see cref="ServiceReport"/>; null if it does not answer.</summary>
    public ByteString? Services { get; set; }

    public long Reports { get; private set; }

    /// <summary>A node alone would make a push of each.</summary>
    public long Fragments { get; private set; }

    /// <summary>Whether its link moves to the writer that gets its offers. A real host waits a minute first.</summary>
    public bool MovesLink { get; init; } = true;

    /// <summary>Whether it sends no reports, like a host on which nothing changes.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Returns when the writer has named the endpoint.</summary>
    public async ValueTask JoinAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issued = X509CertificateLoader.LoadCertificate((await EnrolAsync(key)).Span);
        _certificate = SslStreamCertificateContext.Create(issued.CopyWithPrivateKey(key), null, offline: true);
        _id = NodeCertificates.IdOf(issued.PublicKey);
        _call = new LaneCall(OpenCall, new WriterAddresses(TimeProvider.System, Random.Shared), TimeProvider.System);
        await LinkAsync(_owner);
    }

    /// <summary>Makes and offers a fragment at each turn. One that is late has the time of its turn.</summary>
    public async Task OfferAsync(TimeSpan first, TimeSpan every, TimeSpan duration)
    {
        var (started, startedAt) = (Stopwatch.GetTimestamp(), TimeProvider.System.GetUtcNow().UtcDateTime);
        for (var turn = first; turn < duration; turn += every)
        {
            if (turn - Stopwatch.GetElapsedTime(started) is var left && left > TimeSpan.Zero) await Task.Delay(left);
            var fragment = LightFragment.Create(++Fragments, _name, _lines, startedAt + turn);
            while (!await TryDeliverAsync(fragment)) await Task.Delay(TimeSpan.FromMilliseconds(25));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await DisconnectAsync();
        _sending.Dispose();
    }

    private async Task DisconnectAsync()
    {
        await _stop.CancelAsync();
        await _linked.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _call?.Close();
        foreach (var channel in _channels.Values) channel.Dispose();
        _channels.Clear();
        _stop.Dispose();
    }

    private GrpcChannel Connect(string address)
    {
        if (!_channels.ContainsKey(address)) _channels[address] = new(address, Trust.Of(token), _certificate);
        return _channels[address].Grpc;
    }

    private async Task LinkAsync(string address)
    {
        var link = new Links.LinksClient(Connect(address)).Attend(cancellationToken: _stop.Token);
        await link.RequestStream.WriteAsync(new LinkMessage { Hello = new Hello { Protocol = OfferLimits.Protocol } });
        while (_directory.Endpoints.Count == 0) await ListenAsync(link.ResponseStream);
        WriterProbe probe = (to, cancel) => WriterChannel.ProbeAsync(to, Trust.Of(token), _certificate!, null, cancel);
        var tests = new PathTests(
            async cancel => [await probe.ConfirmAsync(address, cancel)], TimeProvider.System, _stop.Token);
        _answerAsync = async asked =>
        {
            var report = asked.Request.HasCheckPaths
                ? ByteString.CopyFrom((await tests.AnswerAsync(asked.Request, _stop.Token)).Json.Span) : Services;
            if (report is null) return;
            var answer = new Answer { Id = asked.Request.Id, Json = report };
            await SendAsync(link.RequestStream, asked.From, new NodeMessage { From = _id, Answer = answer });
        };
        _linked = Task.WhenAll(ReportAsync(link.RequestStream, _id), KeepAsync());

        async Task KeepAsync()
        {
            while (true) await ListenAsync(link.ResponseStream);
        }
    }

    private async Task FollowAsync(string owner)
    {
        _call!.Close();
        if (owner.Length == 0 || owner == _owner) return;
        _owner = owner;
        if (!MovesLink) return;
        await DisconnectAsync();
        _stop = new CancellationTokenSource();
        await LinkAsync(owner);
    }

    private async Task<ByteString> EnrolAsync(ECDsa key)
    {
        using var channel = new WriterChannel(_owner, Trust.Of(token), own: null);
        var answer = await new Enrolments.EnrolmentsClient(channel.Grpc).EnrolAsync(new EnrolmentRequest
        {
            Protocol = OfferLimits.Protocol, Token = token, Name = _name,
            PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()),
        });
        return answer.Refusal is { } refusal ? throw new InvalidDataException(refusal.Text) : answer.Certificate;
    }

    private async Task ListenAsync(IAsyncStreamReader<LinkMessage> link)
    {
        if (!await link.MoveNext()) throw new InvalidDataException($"the writer has ended the link of {_name}");
        if (link.Current.Refusal is { } refusal) throw new InvalidDataException(refusal.Text);
        _directory = link.Current.Directory ?? _directory;
        if (link.Current.Envelope is not { } envelope) return;
        var message = NodeMessage.Parser.ParseFrom(envelope.Message);
        Counts.Follow(message);
        if (message.Request is { HasCheckPaths: true } or { ListServices: not null }) await _answerAsync(message);
    }

    private async Task SendAsync(IAsyncStreamWriter<LinkMessage> link, string to, NodeMessage message)
    {
        await _sending.WaitAsync(_stop.Token);
        await link.WriteAsync(new LinkMessage { Envelope = new() { To = to, Message = message.ToByteString() } });
        _sending.Release();
    }

    /// <summary>The rates of a host with lines always change, so it reports as often as it may.</summary>
    private async Task ReportAsync(IAsyncStreamWriter<LinkMessage> link, string id)
    {
        while (true)
        {
            var message = new NodeMessage
            {
                From = id, StartedAtMs = _startedAt.ToUnixTimeMilliseconds(), State = Describe(++Reports),
            };
            await SendAsync(link, "", message);
            var reported = Stopwatch.GetTimestamp();
            do
            {
                await Task.Delay(MembershipLimits.PublishUnheardEvery, _stop.Token);
                if (!Counts.IsDue) continue;
                message.AlertCounts = Counts.CreateReport(_directory.Endpoints[0].Destination);
                await SendAsync(link, Counts.Evaluator, message);
            }
            while (IsSilent || Stopwatch.GetElapsedTime(reported).TotalMilliseconds < _directory.ReportGapMs);
        }
    }

    private NodeState Describe(long sequence)
    {
        var (now, endpoint) = (TimeProvider.System.GetUtcNow(), _directory.Endpoints[0]);
        var rate = 1 + Random.Shared.NextDouble();
        return new NodeState
        {
            Sequence = sequence, Name = _name, Version = "0.13.0", Roles = { NodeSelf.Agent }, Components = 2,
            UptimeMs = (long)(now - _startedAt).TotalMilliseconds, ClockMs = now.ToUnixTimeMilliseconds(),
            Address = "127.0.0.1:12345", Spool = new SpoolState { BytesMax = 1 << 30, IsHealthy = true },
            Alerting = new AlertingState { Evaluator = Counts.Evaluator }, ListsServices = true,
            Traffic = new TrafficState { ReadLines = rate, ReadBytes = rate * FedFile.LineBytes },
            Ledger = ByteString.CopyFrom(new byte[LedgerSummary.BytesMax]), // a writer decodes it only at a departure
            Destinations = { new DestinationState { Id = endpoint.Destination } },
            Lanes =
            {
                new LaneState
                {
                    Destination = endpoint.Destination, Endpoint = endpoint.Name, State = "idle",
                    BytesPerSecond = rate * FedFile.LineBytes,
                },
            },
        };
    }

    /// <returns>False when the writer has given it back.</returns>
    private async Task<bool> TryDeliverAsync(LightFragment fragment)
    {
        var endpoint = _directory.Endpoints[0];
        var proposal = new Proposal
        {
            Protocol = OfferLimits.Protocol, Destination = endpoint.Destination, Endpoint = endpoint.Name,
            Fragments = { fragment.Proposed }, KeepsCall = _call!.IsBusy,
        };
        var call = _call.Open(_owner, _stop.Token);
        await call.SendAsync(new HostMessage { Proposal = proposal });
        var said = await call.ReceiveAsync();
        while (said.Outcome is null)
        {
            if (said.HasMovedTo)
            {
                await FollowAsync(said.MovedTo);
                return false;
            }

            if (said.Demands) await call.SendAsync(new HostMessage { Chunk = fragment.Body });
            else if (said.Heartbeat) await call.SendAsync(new HostMessage { IsAlive = true });
            else if (!said.Waits) throw new InvalidDataException($"the writer answers {_name} with {said}");
            said = await call.ReceiveAsync();
        }

        _call.Finish(proposal, said);
        return said.Outcome.Finished.Count > 0;
    }

    private GrpcCall<HostMessage, WriterMessage> OpenCall(string address)
    {
        var call = new Offers.OffersClient(Connect(address)).Offer();
        return new(call.RequestStream, call.ResponseStream, call);
    }
}
