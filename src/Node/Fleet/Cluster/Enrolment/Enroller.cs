using Google.Protobuf;
using Grpc.Core;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>Exchanges a token for a certificate.</summary>
internal static class Enroller
{
    /// <summary>The maximum number of attempts for an address that times out. A busy writer's first handshakes take
    /// seconds.</summary>
    private const int AttemptsMax = 4;

    /// <summary>Enrols a node, and stores its membership. An enrolled host keeps its key, so its id and any
    /// revocation still apply.</summary>
    /// <param name="name">The node's display name. An enrolled node keeps its existing name.</param>
    /// <param name="proxy">Null for a direct connection. Writers never use the proxy.</param>
    /// <exception cref="IOException">No writer has accepted the node, or the membership cannot be saved.</exception>
    /// <returns>The writers' endpoints; none if the writer is still starting, or was not asked.</returns>
    public static async Task<IReadOnlyList<DirectoryEntry>> EnrolAsync(
        Membership member, TokenContent token, string name, TimeProvider time, CancellationToken cancel,
        ConfiguredProxy? proxy = null)
    {
        // With a token from before a key rotation, the node would again trust anyone who stole the old key.
        if (TokenMismatch.CompareKeys(member, token) < 0)
            throw new EnrolmentException(Refusals.RotatedToken.Text) { Refusal = Refusals.RotatedToken };
        name = member.ReadGrant()?.Name ?? name;
        var answer = token.Key is { } key
            ? new EnrolmentAnswer
            {
                Key = key,
                Certificate = new Authority(key).Issue(
                    member.PublicKey, new Caller { Name = name, IsWriter = true }, time.GetUtcNow()),
            }
            : await AskAsync(member, token, name, token.IsForWriters ? null : proxy, time, cancel);
        member.Change(stored =>
        {
            // Drop the endpoints of a former cluster. Their backlog is orphaned until an operator moves it.
            if (stored.Authority != token.Authority) stored.Directory = null;
            (stored.Authority, stored.Certificate, stored.Key) = (token.Authority, answer.Certificate, answer.Key);
            if (token.IsForWriters) stored.FirstStart = token.Key is null ? FirstStart.Joining : FirstStart.Founding;
            stored.TokenAddresses.Clear();
            stored.TokenAddresses.Add(token.Addresses);
        });
        member.Learn(answer.Directory ?? new FleetDirectory());
        await member.SaveAsync();
        return answer.Endpoints;
    }

    private static async Task<EnrolmentAnswer> AskAsync(
        Membership member, TokenContent token, string name, ConfiguredProxy? proxy, TimeProvider time,
        CancellationToken cancel)
    {
        var request = new EnrolmentRequest
        {
            Protocol = OfferLimits.Protocol, Token = token, Name = name,
            PublicKey = ByteString.CopyFrom(member.PublicKey.ExportSubjectPublicKeyInfo()),
        };
        var failures = new List<(string Address, string Why, bool IsForeign)>();
        var isProxy = false;
        var areWritersDown = true;
        var turns = new Queue<(string Address, int Attempt)>(token.Addresses.Select(address => (address, 1)));
        while (turns.TryDequeue(out var turn))
        {
            var address = turn.Address;
            using var channel = new WriterChannel(address, Trust.Of(token), own: null, proxy);
            try
            {
                var answer = await new Enrolments.EnrolmentsClient(channel.Grpc).EnrolAsync(
                    request, deadline: (time.GetUtcNow() + OfferLimits.TurnMax).UtcDateTime, cancellationToken: cancel);
                return answer.Refusal is { } refusal
                    ? throw new EnrolmentException(refusal.Text) { Refusal = refusal } : answer;
            }
            catch (RpcException failure)
            {
                cancel.ThrowIfCancellationRequested();
                if (WriterChannel.IsTimeout(failure) && turn.Attempt < AttemptsMax)
                {
                    turns.Enqueue((address, turn.Attempt + 1));
                    continue;
                }

                failures.Add((address, WriterChannel.Describe(failure), WriterChannel.IsForeign(failure)));
                areWritersDown &= RefusedConnection.IsCauseOf(failure.Status.DebugException);
                isProxy |= WriterChannel.FindProxyStatus(failure) is not null;
                if (failures[^1].IsForeign) await KnockAsync(address, proxy, time, cancel);
            }
        }

        var tried = string.Join(", ", failures.Select(one => $"{one.Address} ({one.Why})"));
        if (isProxy)
        {
            throw new EnrolmentException(
                LinkFaults.Unreachable.Create().With("address", tried).With("is_proxy", true).Message, mayPass: true);
        }

        throw failures.TrueForAll(one => one.IsForeign)
            ? new EnrolmentException(
                $"the token belongs to a different cluster than the server at {failures[0].Address}; get a new one "
                + "with `weir cluster token` on that writer")
            : new EnrolmentException(
                $"no writer is reachable: {tried}; check that the writer is running and that this host can reach its "
                + "port; if the address is wrong, start the writer with --cluster.advertise-addr", mayPass: true)
            {
                AreWritersDown = areWritersDown,
            };
    }

    /// <summary>Sends an enrolment request without the token to a writer of another cluster, so that this writer also
    /// logs and counts the rejection.</summary>
    private static async Task KnockAsync(
        string address, ConfiguredProxy? proxy, TimeProvider time, CancellationToken cancel)
    {
        using var channel = new WriterChannel(address, trust: null, own: null, proxy);
        using var call = new Enrolments.EnrolmentsClient(channel.Grpc).EnrolAsync(
            new EnrolmentRequest { Protocol = OfferLimits.Protocol },
            deadline: (time.GetUtcNow() + OfferLimits.TurnMax).UtcDateTime, cancellationToken: cancel);
        await ((Task)call.ResponseAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
