using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;
using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Serializes the messages that Weir's actors send between writers or persist. They are messages of
/// <c>writers.proto</c>, each with a fixed manifest, so no type name is read from the wire.</summary>
internal sealed class ProtobufSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>The serializer's id. It is stored with each event, so it must never change.</summary>
    public override int Identifier => 0x77656972; // "weir"

    /// <summary>The types that this serializer handles.</summary>
    public static IEnumerable<Type> Types =>
    [
        typeof(LocateSlot), typeof(SlotLocated), typeof(ClusterDecision), typeof(DecisionSet), typeof(ClusterDecisions),
    ];

    public override string Manifest(object o) => o switch
    {
        LocateSlot => "locate.v1",
        SlotLocated => "located.v1",
        ClusterDecision => "decision.v1",
        ClusterDecisions => "snapshot.v1",
        DecisionSet => "decisions.v1",
        _ => throw new SerializationException($"{o.GetType().Name} is not a writer message"),
    };

    public override byte[] ToBinary(object obj) =>
        (obj is DecisionSet set ? set.ToMessage() : (IMessage)obj).ToByteArray();

    public override object FromBinary(byte[] bytes, string manifest) => manifest switch
    {
        "locate.v1" => LocateSlot.Parser.ParseFrom(bytes),
        "located.v1" => SlotLocated.Parser.ParseFrom(bytes),
        "decision.v1" => ClusterDecision.Parser.ParseFrom(bytes),
        "snapshot.v1" => ClusterDecisions.Parser.ParseFrom(bytes),
        "decisions.v1" => DecisionSet.Empty.With(ClusterDecisions.Parser.ParseFrom(bytes).Decisions),
        _ => throw new SerializationException($"{manifest} is a message from a newer version of Weir"),
    };
}
