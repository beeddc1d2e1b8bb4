using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Weir.Node.OperatingSystem.Actors;

/// <summary>A serializer that always throws. It replaces Akka's default for all objects, which is JSON with type
/// names.</summary>
internal sealed class RefusingSerializer : Serializer
{
    public RefusingSerializer(ExtendedActorSystem system)
        : base(system)
    {
    }

    /// <summary>Akka calls this constructor if the replaced serializer has settings.</summary>
    public RefusingSerializer(ExtendedActorSystem system, Config _)
        : base(system)
    {
    }

    /// <summary>The identifier of the serializer that this one replaces.</summary>
    public override int Identifier => 1;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) =>
        throw new SerializationException($"{obj.GetType().Name} has no serializer: bind it to one");

    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException("received a JSON message, which is not supported");
}
