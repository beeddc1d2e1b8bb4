using System.Net;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Owns the listening sockets of a graph, and leases each to one listener at a time. A socket stays open
/// while the configuration claims its port, so the kernel keeps the connections and datagrams that arrive between two
/// listeners. Thread-safe.</summary>
internal sealed class PortTable
{
    private readonly Lock _gate = new();
    private readonly ChangeSignal _changed = new();
    private readonly List<Lease> _leases = []; // the last lease of each open socket
    private HashSet<PortClaim> _claims = [];

    // Claims whose listener is about to ask for its socket. Only these keep a socket open that nobody reads.
    private HashSet<PortClaim> _expected = [];

    /// <summary>Replaces all claims. Call it when a configuration is accepted, before any component changes.</summary>
    public void Configure(IEnumerable<PortClaim> claims)
    {
        lock (_gate)
        {
            _claims = [.. claims];
            _expected = [.. _claims.Except(_leases.Where(lease => !lease.IsReleased).Select(lease => lease.Claim))];
            CloseUnwanted();
        }
    }

    /// <summary>Replaces the claims of one component. Call it before that component gets new arguments.</summary>
    public void Configure(string component, object options)
    {
        var claims = PortClaim.FindAll(component, options).ToList();
        if (claims.Count == 0) return;
        lock (_gate) Configure(_claims.Where(claim => claim.Component != component).Concat(claims));
    }

    /// <summary>Takes over the socket of the address from its former listener, or binds one.</summary>
    /// <param name="bind">Creates the socket. Its exceptions are passed on.</param>
    /// <param name="cancel">Stops the listener.</param>
    public async Task<Lease> AcquireAsync(
        PortClaim claim, IPEndPoint endpoint, Func<IDisposable> bind, CancellationToken cancel)
    {
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            var seen = _changed.Version;
            lock (_gate)
            {
                if (!IsSuperseded(claim) && !RevokeFormer(claim, endpoint)) return Take(claim, endpoint, bind, cancel);
            }

            await _changed.WaitAsync(seen, cancel);
        }
    }

    /// <summary>Waits until every configured listener has its socket, or has failed to get it.</summary>
    public async Task WaitForListenersAsync(CancellationToken cancel)
    {
        while (true)
        {
            var seen = _changed.Version;
            lock (_gate)
                if (_expected.Count == 0) return;
            await _changed.WaitAsync(seen, cancel);
        }
    }

    /// <summary>Reports that the listener cannot start. Its port closes, so that senders are refused and keep their
    /// data.</summary>
    public void GiveUp(PortClaim claim)
    {
        lock (_gate)
        {
            _expected.Remove(claim);
            CloseUnwanted();
        }
    }

    private static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>Whether the configuration has given the port to another listener.</summary>
    private bool IsSuperseded(PortClaim claim) => !_claims.Contains(claim) && _claims.Any(claim.SharesPortWith);

    private List<Lease> FindOverlapping(PortClaim claim, IPEndPoint endpoint) => _leases.FindAll(lease =>
        lease.Claim.SharesPortWith(claim)
        && (lease.Endpoint.Equals(endpoint) || IsWildcard(lease.Endpoint.Address) || IsWildcard(endpoint.Address)));

    /// <returns>Whether a former listener has yet to release its socket.</returns>
    private bool RevokeFormer(PortClaim claim, IPEndPoint endpoint)
    {
        var held = FindOverlapping(claim, endpoint).FindAll(lease => !lease.IsReleased);
        foreach (var lease in held.Where(lease => IsSuperseded(lease.Claim))) lease.Stop();
        return held.Exists(lease => lease.IsStopped);
    }

    private Lease Take(PortClaim claim, IPEndPoint endpoint, Func<IDisposable> bind, CancellationToken cancel)
    {
        try
        {
            IDisposable? socket = null;
            foreach (var former in FindOverlapping(claim, endpoint).Where(lease => lease.IsReleased))
            {
                _leases.Remove(former);
                // Reuse a released socket only if it has the same address, because a bound socket cannot change its
                // address.
                if (socket is null && former.Endpoint.Equals(endpoint)) socket = former.Socket;
                else former.Socket.Dispose();
            }

            var lease = new Lease(this, claim, endpoint, socket ?? bind(), cancel);
            _leases.Add(lease);
            return lease;
        }
        finally
        {
            _expected.Remove(claim);
            CloseUnwanted();
        }
    }

    private void CloseUnwanted()
    {
        foreach (var lease in _leases.FindAll(lease => lease.IsReleased && !_expected.Any(lease.Claim.SharesPortWith)))
        {
            _leases.Remove(lease);
            lease.Socket.Dispose();
        }

        _changed.Set();
    }

    /// <summary>One listener's right to read from a socket.</summary>
    public sealed class Lease : IDisposable
    {
        private readonly PortTable _table;

        // Never disposed: that would drop the callbacks of a cancellation that is still under way.
        private readonly CancellationTokenSource _ended = new();
        private readonly CancellationTokenRegistration _link;
        private readonly CancellationToken _listenerStop;

        public Lease(
            PortTable table, PortClaim claim, IPEndPoint endpoint, IDisposable socket, CancellationToken cancel)
        {
            _table = table;
            _link = cancel.Register(Stop);
            _listenerStop = cancel;
            Claim = claim;
            Endpoint = endpoint;
            Socket = socket;
        }

        public PortClaim Claim { get; }

        public IPEndPoint Endpoint { get; }

        /// <summary>The socket, which only the table may dispose.</summary>
        public IDisposable Socket { get; }

        /// <summary>Cancelled when the listener stops, or when its successor asks for the port.</summary>
        public CancellationToken Token => _ended.Token;

        // Both tokens are checked, because the listener may see its own cancellation before it has reached Token.
        public bool IsStopped => _listenerStop.IsCancellationRequested || Token.IsCancellationRequested;

        public bool IsReleased { get; private set; }

        /// <summary>Whether the listener was stopped and another one takes its port.</summary>
        public bool HasSuccessor
        {
            get
            {
                lock (_table._gate) return IsStopped && _table._claims.Any(Claim.SharesPortWith);
            }
        }

        /// <summary>Returns the socket to the table. Call it as soon as the listener stops reading, so that a successor
        /// does not wait for the listener to drain.</summary>
        public void Release()
        {
            lock (_table._gate)
            {
                if (IsReleased) return;
                IsReleased = true;
                // A listener that was stopped while it is still configured restarts with new arguments, so keep its
                // socket open.
                if (IsStopped && _table._claims.Contains(Claim)) _table._expected.Add(Claim);
                _table.CloseUnwanted();
            }
        }

        public void Dispose()
        {
            Release();
            _link.Dispose();
        }

        /// <summary>Cancels <see cref="Token"/>. Callbacks run later, because the table may hold its lock.</summary>
        public void Stop() => _ = _ended.CancelAsync();
    }
}
