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
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Actors;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Configures and creates the actor system through which a writer is a member of the Akka cluster.</summary>
internal sealed record ClusterSettings(
    string Id, WriterAddress Address, JournalDatabase Database, WriterKeys Keys, RefusalEvents Refused)
{
    /// <summary>Prefixes of the Akka roles in which members publish their id and their address for hosts.</summary>
    public const string IdRole = "id-", AddressRole = "at-";

    // Akka settings that differ from the defaults, which are in parentheses. None of these timings delays a lane: while
    // the cluster names no owner for a slot, another writer serves it temporarily.
    private const string Tuning = """
        akka.cluster {
          # (1s each) The defaults cost an idle writer three times as much CPU time.
          gossip-interval = 2s
          unreachable-nodes-reaper-interval = 2s
          failure-detector.heartbeat-interval = 2s
          failure-detector.expected-response-after = 2s
          # (3s) Akka advises a margin for pauses and lost packets. This one outlasts two slower heartbeats.
          failure-detector.acceptable-heartbeat-pause = 5s
          # (1s) A new actor system starts to gossip and to lead at once.
          periodic-tasks-initial-delay = 100ms
          # (5s, 10s) The seeds have just answered over gRPC. The first join of a restarted writer always fails,
          # because it only makes the cluster remove the writer's former actor system.
          seed-node-timeout = 3s
          retry-unsuccessful-join-after = 2s
          # (20s, for 100 nodes) Akka's rule is 10 s times log10 of the number of nodes, so this fits five writers.
          # With more, a needless downing costs a rejoin and no data. The strategy is the default, keep-majority.
          split-brain-resolver.stable-after = 7s
          # (stable-after) The margin lets the downed side stop its singletons first. A downed writer founds its own
          # cluster and starts them again, so a longer margin would prevent nothing, and would delay alerts.
          down-removal-margin = 1s
          distributed-data {
            # (2s, 500ms) Fewer wake-ups at rest.
            gossip-interval = 3s
            notify-subscribers-interval = 1s
            # (on) Deltas have a timer of their own, and decisions are rare.
            delta-crdt.enabled = off
            # (500) Sets in one message. All 64 exceed the frame size from about 200,000 enrolments on.
            max-delta-elements = 16
          }
          sharding {
            # (persistence) Akka advises ddata, and the writers need not share a database.
            state-store-mode = ddata
            # (120s) Offers do not pass through the region, so Akka would take a busy writer actor for idle.
            passivate-idle-entity-after = off
            # (2s, 10s) Lanes find their owner sooner after a change of members.
            retry-interval = 1s
            rebalance-interval = 5s
            # (60s) Limits how long a stuck push keeps a shard from moving. Its hosts then offer the data again.
            handoff-timeout = 45s
            # (2s, 500ms) The coordinator reads and writes by majority, so it does not depend on gossip.
            distributed-data { gossip-interval = 10s, notify-subscribers-interval = 10s }
          }
        }
        akka.remote {
          # (5s) The least that Akka advises. A longer gate would drop heartbeats until the member is unreachable.
          retry-gate-closed-for = 1s
          # (0.3s, 2s) Each connection wakes twice in the first, which has to stay below the second.
          system-message-ack-piggyback-timeout = 2s
          resend-interval = 4s
          # (1s each) The cluster's own failure detector watches the members, so this one only costs wake-ups.
          watch-failure-detector.heartbeat-interval = 10s
          watch-failure-detector.unreachable-nodes-reaper-interval = 10s
          dot-netty.tcp {
            # (15s) Also limits Akka's handshake, which takes seconds on a busy machine. A lost attempt must still be
            # repeated before the split-brain resolver decides, and several times within one join.
            connection-timeout = 5s
            # (on, 2 threads each) The port carries only a few control messages a second.
            batching.enabled = false
            server-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
            client-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
            # (128kB) Akka advises small messages, but the decisions of a large fleet travel as whole sets.
            maximum-frame-size = 16MiB
          }
        }
        """;

    /// <summary>The address family (IPv4 or IPv6) to which the names of other writers are resolved.</summary>
    public AddressFamily NameFamily { get; init; } = Address.Family;

    public ActorSystem CreateSystem(IProcessLog log, TimeProvider time)
    {
        var tls = new DotNettySslSetup(
            Keys.Certificate.TargetCertificate, suppressValidation: false, requireMutualAuthentication: true,
            (shown, _, peer, _, _) => Admits(shown, peer));
        var settings = ConfigurationFactory.ParseString(Describe())
            .WithFallback(ConfigurationFactory.ParseString(Tuning))
            .WithFallback(ConfigurationFactory.ParseString(ShutdownGate.Settings))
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
          journal.sql {
            {{JournalDatabase.PluginTuning}}
          }
          snapshot-store.sql {
            {{JournalDatabase.PluginTuning}}
          }
        }
        """;

    private static string Bind(Type type) => $"{Quote(type.AssemblyQualifiedName!)} = weir";

    private static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";
}
