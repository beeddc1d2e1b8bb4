using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Closes new connections of an HTTP listener while the heap has no room for them. Their senders have sent
/// nothing that was accepted, so they retry.</summary>
internal sealed class ConnectionLimiter
{
    /// <summary>A listener can have this many connections, whatever else fills the heap.</summary>
    private const int GuaranteedCount = 64;

    private readonly Lock _gate = new();
    private readonly IComponentHost _host;
    private readonly KeptMemory _memory;
    private readonly int _countMax;
    private readonly long _bytesEach;
    private int _count;

    public ConnectionLimiter(IComponentHost host, ListenerSettings settings)
    {
        _host = host;
        _countMax = settings.ConnectionsMax;
        _bytesEach = MemoryCosts.Connection + (settings.Protocols == HttpProtocols.Http2 ? MemoryCosts.Http2 : 0)
            + (settings.Tls is null ? 0 : MemoryCosts.Tls);
        _memory = new KeptMemory(host.Events.Memory.Room, GuaranteedCount * _bytesEach);
    }

    public ConnectionDelegate Wrap(ConnectionDelegate next) => async connection =>
    {
        if (TryAdd() is { } reached)
        {
            _host.ReportLimit(reached.CreateFault("connections", "further ones are closed"));
            return;
        }

        try
        {
            await next(connection);
        }
        finally
        {
            lock (_gate) _memory.Resize(--_count * _bytesEach);
        }
    };

    /// <returns>The limit that is reached, or null if the connection is counted.</returns>
    private MemoryLimit? TryAdd()
    {
        lock (_gate)
        {
            if (!_memory.TryResize((_count + 1) * _bytesEach))
                return _memory.DescribeLimit(_count, _countMax, _bytesEach);
            _count++;
            return null;
        }
    }
}
