using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.DistributedData;
using Akka.Persistence.Sql;
using Akka.Remote.Transport.DotNetty;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Platform.Actors;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Cluster.Writers;

/// <summary>Makes the actor system by which a writer is a member of its cluster.</summary>
internal sealed record ClusterSettings(
    string Id, WriterAddress Address, JournalDatabase Database, WriterKeys Keys, RefusalEvents Refused)
{
    /// <summary>Begin the roles by which members tell each other their id, and where hosts reach them.</summary>
    public const string IdRole = "id-", AddressRole = "at-";

    // Slower than Akka's defaults, which cost an idle writer three times as much. No lane waits for any of it: a
    // writer stands in for an owner that the cluster does not name. Each connection wakes twice in its piggyback
    // timeout, which has to stay below the resend interval.
    private const string Timing = """
        akka.cluster {
          gossip-interval = 2s
          leader-actions-interval = 1s
          unreachable-nodes-reaper-interval = 2s
          periodic-tasks-initial-delay = 100ms
          retry-unsuccessful-join-after = 2s
          failure-detector { heartbeat-interval = 2s, acceptable-heartbeat-pause = 5s, expected-response-after = 2s }
          split-brain-resolver { active-strategy = keep-majority, stable-after = 5s }
          down-removal-margin = 1s
          distributed-data { gossip-interval = 3s, notify-subscribers-interval = 1s, delta-crdt.enabled = off }
          # Sets in one message. All 64 exceed the frame size from about 200,000 enrolments on.
          distributed-data.max-delta-elements = 16
          sharding {
            state-store-mode = ddata
            passivate-idle-entity-after = off
            retry-interval = 1s
            rebalance-interval = 5s
            handoff-timeout = 45s
            distributed-data { gossip-interval = 10s, notify-subscribers-interval = 10s }
          }
        }
        akka.remote {
          retry-gate-closed-for = 1s
          system-message-ack-piggyback-timeout = 2s
          resend-interval = 4s
          watch-failure-detector.heartbeat-interval = 10s
          watch-failure-detector.unreachable-nodes-reaper-interval = 10s
          dot-netty.tcp {
            connection-timeout = 3s
            batching.enabled = false
            server-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
            client-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
            maximum-frame-size = 16MiB
          }
          default-remote-dispatcher.executor = default-executor
          backoff-remote-dispatcher.executor = default-executor
        }
        akka.actor.internal-dispatcher.executor = default-executor
        akka.persistence.journal.sql { recovery-event-timeout = 15s, initialization-retry-delay = 3s }
        akka.persistence.snapshot-store.sql.initialization-retry-delay = 3s
        """;

    /// <summary>The family to which the names of other writers are resolved.</summary>
    public AddressFamily NameFamily { get; init; } = Address.Family;

    public ActorSystem CreateSystem(IProcessLog log, TimeProvider time)
    {
        var tls = new DotNettySslSetup(
            Keys.Certificate.TargetCertificate, suppressValidation: false, requireMutualAuthentication: true,
            (shown, _, peer, _, _) => Admits(shown, peer));
        var settings = ConfigurationFactory.ParseString(Describe())
            .WithFallback(ConfigurationFactory.ParseString(Timing))
            .WithFallback(ClusterSharding.DefaultConfig()).WithFallback(DistributedData.DefaultConfig())
            .WithFallback(ClusterSingleton.DefaultConfig()).WithFallback(SqlPersistence.DefaultConfiguration);
        return ActorSystems.Create("writers", settings, new ClusterLog(log, time), time, ActorSystemSetup.Create(tls));
    }

    private bool Admits(X509Certificate2? shown, string peer)
    {
        if (Keys.Authority.Trust.IsWriter(shown)) return true;
        var caller = NodeCertificates.Read(shown, Keys.Authority.PublicKey);
        var text = $"the writer rejected a connection on its port {Address.ActorPort}, which is only for writers; "
            + $"hosts connect to {Address.Advertised}";
        Refused.Refused(
            caller is { IsWriter: true } ? Refusals.RotatedKey : Refusals.Of("actor_port", text), caller?.Name ?? peer);
        return false;
    }

    private string Describe() => $$"""
        akka.actor {
          provider = cluster
          serializers.json = "{{ActorSystems.NameOf<RefusingSerializer>()}}"
          serializers.weir = "{{ActorSystems.NameOf<ProtobufSerializer>()}}"
          serialization-bindings {
            {{string.Join('\n', ProtobufSerializer.Types.Select(Bind))}}
          }
        }
        akka.remote.dot-netty.tcp {
          hostname = {{Quote(Address.Listen.Address.ToString())}}
          public-hostname = {{Quote(Address.Host)}}
          port = {{Address.ActorPort}}
          dns-use-ipv6 = {{(NameFamily == AddressFamily.InterNetworkV6 ? "on" : "off")}}
          tcp-reuse-addr = on
          enable-ssl = on
        }
        akka.cluster.roles = [
          {{Quote(IdRole + Id)}}, {{Quote(AddressRole + Address.Advertised)}}, {{Quote(RolloutSingleton.Role)}},
          {{Quote(AlertSingleton.Role)}}
        ]
        akka.cluster.distributed-data.durable.store-actor-class = "{{ActorSystems.NameOf<DecisionGossip>()}}"
        akka.persistence {
          journal.plugin = "akka.persistence.journal.sql"
          journal.sql.provider-name = {{Quote(Database.Provider)}}
          journal.sql.connection-string = {{Quote(Database.Connection.Reveal())}}
          snapshot-store.plugin = "akka.persistence.snapshot-store.sql"
          snapshot-store.sql.provider-name = {{Quote(Database.Provider)}}
          snapshot-store.sql.connection-string = {{Quote(Database.Connection.Reveal())}}
        }
        """;

    private static string Bind(Type type) => $"{Quote(type.AssemblyQualifiedName!)} = weir";

    private static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";
}
