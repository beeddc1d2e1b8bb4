using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Weir.Protocol.Dns;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>The <c>dns</c> prober, which queries the target name server for records.</summary>
internal sealed class DnsProbe(DnsProbeOptions options, Probe probe)
{
    private const ushort Port = 53;

    private static readonly Family Duration = Family.Gauge(
        "probe_dns_duration_seconds", "Duration of DNS request by phase");

    private static readonly Family Answers = Family.Gauge(
        "probe_dns_answer_rrs", "Returns number of entries in the answer resource record list");

    private static readonly Family Authorities = Family.Gauge(
        "probe_dns_authority_rrs", "Returns number of entries in the authority resource record list");

    private static readonly Family Additional = Family.Gauge(
        "probe_dns_additional_rrs", "Returns number of entries in the additional resource record list");

    private static readonly Family Serial = Family.Gauge(
        "probe_dns_serial", "Returns the serial number of the zone");

    private static readonly Family Succeeded = Family.Gauge(
        "probe_dns_query_succeeded", "Displays whether or not the query was executed successfully");

    /// <exception cref="SocketException">The server cannot be reached.</exception>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        var (host, port) = SplitTarget();
        var (address, resolve) = await probe.ResolveAsync(host, options.Route, cancel);
        var (connect, request, reply) = (0.0, 0.0, default(DnsReply));
        try
        {
            if (address is null) return false;
            var started = probe.Now;
            var protocol = options.Transport == "tcp" ? ProtocolType.Tcp : ProtocolType.Udp;
            using var socket = await Probe.ConnectAsync(
                new IPEndPoint(address, port), options.Route, protocol, cancel);
            connect = probe.SecondsSince(started);
            started = probe.Now;
            reply = await AskAsync(socket, cancel);
            request = probe.SecondsSince(started);
            return reply is null ? probe.Fail("malformed DNS response") : Judge(reply);
        }
        finally
        {
            probe.Page.Add(Duration, resolve, ("phase", "resolve"));
            probe.Page.Add(Duration, connect, ("phase", "connect"));
            probe.Page.Add(Duration, request, ("phase", "request"));
            probe.Page.Add(Answers, reply?.Answers.Count ?? 0);
            probe.Page.Add(Authorities, reply?.Authorities.Count ?? 0);
            probe.Page.Add(Additional, reply?.Additional.Count ?? 0);
            probe.Page.Add(Succeeded, reply is null ? 0 : 1);
            if (reply?.Serial is { } serial) probe.Page.Add(Serial, serial);
        }
    }

    private (string Host, ushort Port) SplitTarget()
    {
        var colon = probe.Target.LastIndexOf(':');
        return colon > 0 && ushort.TryParse(probe.Target.AsSpan(colon + 1), out var port)
            && !IPAddress.TryParse(probe.Target, out _) ? (probe.Target[..colon], port) : (probe.Target, Port);
    }

    private async ValueTask<DnsReply?> AskAsync(Socket socket, CancellationToken cancel)
    {
        var question = new byte[DnsMessage.QuestionBytesMax];
        var id = (ushort)Random.Shared.Next(ushort.MaxValue + 1);
        var length = DnsMessage.WriteQuestion(id, options.QueryName, DnsReply.TypeOf(options.QueryType), question);
        if (length == 0) return null;
        if (!options.Recurses) question[2] = 0;
        if (socket.ProtocolType == ProtocolType.Udp)
        {
            await socket.SendAsync(question.AsMemory(0, length), cancel);
            var datagram = new byte[ushort.MaxValue];
            var received = await socket.ReceiveAsync(datagram, cancel);
            return DnsReply.TryRead(datagram.AsSpan(0, received), question.AsSpan(0, length));
        }

        await using var stream = new NetworkStream(socket);
        var framed = new byte[sizeof(ushort) + length];
        BinaryPrimitives.WriteUInt16BigEndian(framed, (ushort)length);
        question.AsSpan(0, length).CopyTo(framed.AsSpan(sizeof(ushort)));
        await stream.WriteAsync(framed, cancel);
        await stream.ReadExactlyAsync(framed.AsMemory(0, sizeof(ushort)), cancel);
        var message = new byte[BinaryPrimitives.ReadUInt16BigEndian(framed)];
        await stream.ReadExactlyAsync(message, cancel);
        return DnsReply.TryRead(message, question.AsSpan(0, length));
    }

    private bool Judge(DnsReply reply)
    {
        IReadOnlyList<string> valid = options.ValidCodes.Count > 0 ? options.ValidCodes : ["NOERROR"];
        if (!valid.Contains(reply.Code, StringComparer.OrdinalIgnoreCase))
            return probe.Fail($"unexpected response code {reply.Code}");
        foreach (var (rules, records) in new[]
        {
            (options.Answers, reply.Answers), (options.Authorities, reply.Authorities),
            (options.Additional, reply.Additional),
        })
        {
            if (rules.ProblemOf(records) is { Length: > 0 } problem) return probe.Fail(problem);
        }

        return true;
    }
}
