using System.CommandLine;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Promtail;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary><c>weir sign-config</c>: appends a signature to configuration files as their last line.</summary>
internal static class SignConfigCommand
{
    public static Command Create()
    {
        var files = new Argument<string[]>("FILE")
        {
            Description = "Configuration files. The signature is appended to each as a comment.",
            Arity = ArgumentArity.OneOrMore,
        };
        var key = new Option<string>("--key-file")
        {
            Description = "The private key: ECDSA, in PEM format.", Required = true,
        };
        var command = new Command("sign-config", "Sign configurations so that nodes can verify them.")
        {
            files, key,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            try
            {
                using var signing = KeyFile.ReadPrivate(parsed.GetValue(key)!);
                foreach (var path in parsed.GetValue(files)!)
                {
                    var file = TextFile.Read(path);
                    if (file.Damage is { } damage) throw new IOException($"{path}: {damage}");
                    var text = SignedText.Sign(file.Text, PromtailFile.IsLikely(file) ? "#" : "//", signing);
                    await WholeFile.ReplaceAsync(path, text, File.GetUnixFileMode(path), cancel);
                }

                return ExitCodes.Done;
            }
            catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
            {
                parsed.InvocationConfiguration.Error.WriteLine($"weir: {unusable.Message}");
                return ExitCodes.Failed;
            }
        });
        return command;
    }
}
