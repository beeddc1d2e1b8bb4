using System.Net.Security;
using Grpc.Core;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Cluster.Writers;

/// <summary>The cluster key and the certificate that a writer uses now. A writer fetches a newer key from another
/// writer; it never takes one from a decision, which a thief of the old key could forge. Any thread.</summary>
internal sealed class WriterKeys(Membership member, WriterCalls calls, IProcessLog log, TimeProvider time)
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);

    /// <summary>A rotation that stays open for longer is reported.</summary>
    private static readonly TimeSpan FinishWithin = TimeSpan.FromHours(24);

    private readonly Lock _gate = new();
    private Task<bool> _adopting = Task.FromResult(false);
    private volatile State _state = new(new Authority(member.Stored.Key), member.CreateCallerContext(), new());

    /// <summary>The key is at a later stage, or this writer is left out.</summary>
    public event Action? Changed;

    public Authority Authority => _state.Authority;

    public SslStreamCertificateContext Certificate => _state.Certificate;

    /// <summary>Is cancelled at the next change. A call reads it before it admits the caller, and ends with it.
    /// </summary>
    public CancellationToken Superseded => _state.Superseded.Token;

    public bool IsLeftOut => _state.LeftOutAt is not null;

    /// <summary>Null when the key needs no attention.</summary>
    public Fault? Trouble => _state.LeftOutAt is { } at ? FleetFaults.WriterLeftOut.Create() with { Since = at }
        : Authority is { IsRotating: true, RotatedAt: var began } && time.GetUtcNow() - began >= FinishWithin
            ? FleetFaults.RotationUnfinished.Create() with { Since = began }
            : null;

    /// <summary>Stores a key and puts it in force.</summary>
    /// <returns>False, nothing changed, when the current key is at the same or a later stage.</returns>
    /// <exception cref="IOException">It cannot be stored; nothing has changed.</exception>
    public Task<bool> TryAdoptAsync(Authority next)
    {
        lock (_gate) return _adopting = AdoptAfterAsync(_adopting, next);
    }

    /// <summary>Adopts the key of another writer if it is newer. Best effort: writers with different keys keep
    /// introducing themselves.</summary>
    public async Task FetchAsync(string address)
    {
        var asking = _state;
        try
        {
            var key = await new Peers.PeersClient(calls.ChannelTo(address).Grpc).ReadKeyAsync(
                new Hello { Protocol = OfferLimits.Protocol }, deadline: (time.GetUtcNow() + AnswerWithin).UtcDateTime);
            if (key.Secret == asking.Authority.Key.Secret) await TryAdoptAsync(new Authority(key));
        }
        catch (RpcException failure)
        {
            if (failure.Status.Detail == Refusals.RotatedKey.Reason) NoteLeftOut(asking);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Error, "cluster", $"cannot store the new cluster key: {failure.Message}");
        }
    }

    private async Task<bool> AdoptAfterAsync(Task previous, Authority next)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (next.Stage <= Authority.Stage) return false;
        var before = member.Stored;
        var certificate = next.Issue(member.PublicKey, member.ReadGrant()!, time.GetUtcNow());
        member.Change(stored => (stored.Key, stored.Certificate) = (next.Key, certificate));
        try
        {
            await member.SaveAsync();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            member.Change(stored => (stored.Key, stored.Certificate) = (before.Key, before.Certificate));
            throw;
        }

        log.Write(LogSeverity.Info, "cluster", $"the key rotation has {(next.IsRotating ? "started" : "finished")}",
            new LogField("fingerprint", next.Trust.Fingerprint));
        Supersede(Interlocked.Exchange(ref _state, new State(next, member.CreateCallerContext(), new())));
        return true;
    }

    /// <param name="refused">The state when the call began. A refusal of an earlier certificate says nothing.</param>
    private void NoteLeftOut(State refused)
    {
        var leftOut = refused with { LeftOutAt = time.GetUtcNow(), Superseded = new() };
        if (IsLeftOut || !ReferenceEquals(Interlocked.CompareExchange(ref _state, leftOut, refused), refused)) return;
        log.Write(LogSeverity.Error, "cluster", FleetFaults.WriterLeftOut.Create().Message);
        Supersede(refused);
    }

    private void Supersede(State former)
    {
        _ = former.Superseded.CancelAsync();
        Changed?.Invoke();
    }

    private sealed record State(
        Authority Authority, SslStreamCertificateContext Certificate, CancellationTokenSource Superseded,
        DateTimeOffset? LeftOutAt = null);
}
