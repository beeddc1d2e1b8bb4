using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Weir.Protocol.Dns;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Discovery;

/// <summary>A DNS client for any record type. It queries over UDP, and repeats the query over TCP if the response is
/// truncated.</summary>
/// <param name="settings">Called for each lookup, because the network settings can change.</param>
/// <param name="random">Generates the query ids.</param>
public sealed class DnsResolver(Func<ResolverSettings> settings, Random random, TimeProvider time)
{
    // The size of the receive buffer. Weir does not use EDNS, so servers truncate large responses, which are then
    // fetched over TCP.
    private const int DatagramBytesMax = 4096;

    /// <summary>Looks up the records of a name, using the search domains as the system's resolver does.</summary>
    /// <returns>Empty when there is no such name.</returns>
    /// <exception cref="ComponentException">No server gave an answer that could be used.</exception>
    public async Task<IReadOnlyList<DnsRecord>> ResolveAsync(string name, DnsType type, CancellationToken cancel)
    {
        var current = settings();
        string? problem = null;
        foreach (var full in current.NamesOf(name))
        {
            var (answer, reason) = await AskAnyAsync(current, full, type, cancel);
            if (answer is { Status: DnsStatus.Success }) return answer.Records;
            problem ??= reason;
        }

        return problem is null ? [] : throw new ComponentException($"{name}: {problem}");
    }

    private async Task<(DnsAnswer? Answer, string? Problem)> AskAnyAsync(
        ResolverSettings current, string name, DnsType type, CancellationToken cancel)
    {
        var problem = "no name server responded";
        for (var attempt = 0; attempt < current.Attempts; attempt++)
        {
            foreach (var server in current.Servers)
            {
                var question = new byte[DnsMessage.QuestionBytesMax];
                var id = (ushort)random.Next(ushort.MaxValue + 1);
                var length = DnsMessage.WriteQuestion(id, name, type, question);
                if (length == 0) return (null, "not a valid DNS name");
                try
                {
                    var answer = await AskAsync(current, server, question.AsMemory(0, length), cancel);
                    if (answer is { Status: DnsStatus.Success or DnsStatus.NameError }) return (answer, null);
                    problem = $"name server {server} {(answer is null ? "sent a malformed reply" : "sent an error")}";
                }
                catch (SocketException fault)
                {
                    problem = $"name server {server}: {fault.Message}";
                }
                catch (IOException fault)
                {
                    problem = $"name server {server}: {fault.Message}";
                }
                catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
                {
                    problem = $"name server {server} did not respond within {current.Timeout.TotalSeconds} s";
                }
            }
        }

        return (null, problem);
    }

    private async Task<DnsAnswer?> AskAsync(
        ResolverSettings current, IPEndPoint server, ReadOnlyMemory<byte> question, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(current.Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        var answer = await AskByDatagramAsync(server, question, either.Token);
        return answer is { IsTruncated: true } ? await AskByStreamAsync(server, question, either.Token) : answer;
    }

    private static async Task<DnsAnswer?> AskByDatagramAsync(
        IPEndPoint server, ReadOnlyMemory<byte> question, CancellationToken cancel)
    {
        using var socket = new Socket(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(server, cancel); // the socket then receives only this server's datagrams
        await socket.SendAsync(question, cancel);
        var buffer = new byte[DatagramBytesMax];
        while (true)
        {
            var length = await socket.ReceiveAsync(buffer, cancel);
            // A different id marks a late response to an earlier query.
            if (length < 2 || !buffer.AsSpan(0, 2).SequenceEqual(question.Span[..2])) continue;
            return DnsMessage.TryReadAnswer(buffer.AsSpan(0, length), question.Span);
        }
    }

    private static async Task<DnsAnswer?> AskByStreamAsync(
        IPEndPoint server, ReadOnlyMemory<byte> question, CancellationToken cancel)
    {
        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, cancel);
        await using var stream = new NetworkStream(socket);
        var framed = new byte[sizeof(ushort) + question.Length];
        BinaryPrimitives.WriteUInt16BigEndian(framed, (ushort)question.Length);
        question.CopyTo(framed.AsMemory(sizeof(ushort)));
        await stream.WriteAsync(framed, cancel);
        var length = new byte[sizeof(ushort)];
        await stream.ReadExactlyAsync(length, cancel);
        var message = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
        await stream.ReadExactlyAsync(message, cancel);
        return DnsMessage.TryReadAnswer(message, question.Span);
    }
}
