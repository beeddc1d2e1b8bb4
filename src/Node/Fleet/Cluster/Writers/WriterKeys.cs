using System.Net.Security;
using Grpc.Core;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The cluster key and the certificate that a writer currently uses. A newer key is fetched from another
/// writer, and never read from a decision, which a thief of the old key could forge. Thread-safe.</summary>
internal sealed class WriterKeys(Membership member, WriterCalls calls, IProcessLog log, TimeProvider time)
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);

    /// <summary>A key rotation that is still unfinished after this time is reported as a fault.</summary>
    private static readonly TimeSpan FinishWithin = TimeSpan.FromHours(24);

    private readonly Lock _gate = new();
    private Task<bool> _adopting = Task.FromResult(false);
    private volatile State _state = new(new Authority(member.Stored.Key), member.CreateCallerContext(), new());

    /// <summary>Raised when the key reaches a later rotation stage, or this writer is excluded by a rotation.</summary>
    public event Action? Changed;

    public Authority Authority => _state.Authority;

    public SslStreamCertificateContext Certificate => _state.Certificate;

    /// <summary>Cancelled at the next key change. A call reads this token before it admits the caller, and ends when it
    /// is cancelled.</summary>
    public CancellationToken Superseded => _state.Superseded.Token;

    public bool IsLeftOut => _state.LeftOutAt is not null;

    /// <summary>Null when the key needs no attention.</summary>
    public Fault? Trouble => _state.LeftOutAt is { } at ? FleetFaults.WriterLeftOut.Create() with { Since = at }
        : Authority is { IsRotating: true, RotatedAt: var began } && time.GetUtcNow() - began >= FinishWithin
            ? FleetFaults.RotationUnfinished.Create() with { Since = began }
            : null;

    /// <summary>Stores a key and starts using it.</summary>
    /// <returns>False if the current key is at the same or a later stage. Nothing is changed then.</returns>
    /// <exception cref="IOException">It cannot be stored; nothing has changed.</exception>
    public Task<bool> TryAdoptAsync(Authority next)
    {
        lock (_gate) return _adopting = AdoptAfterAsync(_adopting, next);
    }

    /// <summary>Adopts the cluster key of another writer if it is newer. A failure is not retried here: writers with
    /// different keys keep contacting each other, and each contact starts another attempt.</summary>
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

    /// <param name="refused">The state when the call began. The rejection is ignored if the certificate has been
    /// replaced since.</param>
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
