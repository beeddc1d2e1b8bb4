using Google.Protobuf;

namespace Weir.Support;

/// <summary>Messages that nodes of 0.3.0 sent to newer nodes in the tests with <see cref="Need.Release030"/>. Only a
/// long run builds that release, so other runs replay these.</summary>
public static class Release030
{
    public static T Read<T>(string file, MessageParser<T> parser)
        where T : IMessage<T> => parser.ParseFrom(File.ReadAllBytes(GetPath(file)));

    public static string GetPath(string file) =>
        Path.Combine(Repository.Root, "tests", "Cluster.Tests", "Releases", "0.3.0", file);
}
