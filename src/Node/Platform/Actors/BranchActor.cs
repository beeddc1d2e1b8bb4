using Akka.Actor;

namespace Weir.Node.Platform.Actors;

/// <summary>A parent in the tree: the agent, a part of the node, a component. Its children are further branches and the
/// supervisors of loops. A branch below the agent is there while a loop runs below it.</summary>
/// <param name="depth">Branches above it; 0 for the agent.</param>
internal sealed class BranchActor(int depth) : UntypedActor
{
    // Names are for people who read Akka's log. The end of a file's path says most.
    private const int NameLengthMax = 48;

    private readonly Dictionary<string, (IActorRef Actor, int Loops)> _branches = [];
    private readonly Dictionary<IActorRef, (LoopRun Run, CancellationTokenRegistration Stopping)> _loops = [];
    private long _made;

    /// <summary>Goes down from the agent to the loop's parent.</summary>
    public sealed record Start(LoopRun Run, Props Supervisor);

    /// <summary>Goes up the same way. A parent counts both, so it never stops a branch that is needed.</summary>
    private sealed record Ended(LoopRun Run);

    public static Props CreateProps(int depth) => Props.Create<BranchActor>(depth);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Start start when depth < start.Run.Loop.Parents.Count: PassDown(start); break;
            case Start start: Supervise(start); break;
            case Terminated { ActorRef: var supervisor } when _loops.Remove(supervisor, out var loop):
                loop.Stopping.Unregister();
                PassUp(new Ended(loop.Run));
                break;
            case Ended ended:
                Release(ended.Run.Loop.Parents[depth]);
                PassUp(ended);
                break;
            default: Unhandled(message); break;
        }
    }

    private void PassDown(Start start)
    {
        var name = start.Run.Loop.Parents[depth];
        if (!_branches.TryGetValue(name, out var branch))
            branch.Actor = Context.ActorOf(CreateProps(depth + 1), CreateName(name));
        _branches[name] = (branch.Actor, branch.Loops + 1);
        branch.Actor.Tell(start);
    }

    private void Supervise(Start start)
    {
        var supervisor = Context.Watch(Context.ActorOf(start.Supervisor, CreateName(start.Run.Loop.Name)));
        _loops[supervisor] = (start.Run, start.Run.Cancel.UnsafeRegister(
            static actor => ((IActorRef)actor!).Tell(new LoopActor.Stop(), ActorRefs.NoSender), supervisor));
    }

    private void Release(string name)
    {
        var (branch, loops) = _branches[name];
        if (loops > 1)
        {
            _branches[name] = (branch, loops - 1);
            return;
        }

        _branches.Remove(name);
        Context.Stop(branch);
    }

    private void PassUp(Ended ended)
    {
        if (depth > 0) Context.Parent.Tell(ended);
        else ended.Run.Complete();
    }

    /// <summary>With a number: Akka keeps the name of a child until that has stopped.</summary>
    private string CreateName(string name)
    {
        var plain = name.TakeLast(NameLengthMax).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_');
        return $"{string.Concat(plain)}~{++_made}";
    }
}
