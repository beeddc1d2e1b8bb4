using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Weir.Node.OperatingSystem.Http;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>Applies the gRPC listener's connection settings: the limit on streams, the pings and the maximum
/// age.</summary>
internal sealed class GrpcConnections(GrpcListenerOptions options, TimeProvider time)
{
    private readonly KeepAliveParameterOptions _keep = options.KeepAlive?.Parameters ?? new();

    /// <summary>The configured idle timeout, or null for the listener's default.</summary>
    public TimeSpan? IdleTimeout => _keep.ConnectionIdleMax > TimeSpan.Zero ? _keep.ConnectionIdleMax : null;

    public void SetLimits(Http2Limits limits)
    {
        if (options.StreamsMax > 0) limits.MaxStreamsPerConnection = options.StreamsMax;
        if (_keep.Time > TimeSpan.Zero) limits.KeepAlivePingDelay = PingTimes.Round(_keep.Time);
        if (_keep.Timeout > TimeSpan.Zero) limits.KeepAlivePingTimeout = PingTimes.Round(_keep.Timeout);
    }

    /// <summary>Closes connections at their maximum age, so that clients spread over the nodes behind a load
    /// balancer.</summary>
    public ConnectionDelegate LimitAge(ConnectionDelegate next) => _keep.ConnectionAgeMax <= TimeSpan.Zero
        ? next
        : async connection =>
        {
            var lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>()!;
            await using var old = After(_keep.ConnectionAgeMax, lifetime.RequestClose);
            await using var overdue = _keep.ConnectionAgeGrace > TimeSpan.Zero
                ? After(_keep.ConnectionAgeMax + _keep.ConnectionAgeGrace, connection.Abort)
                : null;
            await next(connection);
        };

    private ITimer After(TimeSpan due, Action act) => time.CreateTimer(_ => act(), null, due, Timeout.InfiniteTimeSpan);
}
