namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults in the alerting settings that would keep anyone from being notified of an incident.</summary>
internal static class NotificationFaults
{
    public static readonly FaultKind Unrouted = new("alert.no_receiver", FaultLevel.Note)
    {
        Meaning = "No receiver matches the alerts of a rule. They appear only in `weir alerts` and the web UI.",
        Cause = "[[no receiver matches the alerts of the rule {subject}]][[{all:if}there are alert rules, but no "
            + "receiver]], so nobody is notified",
        Remedy = "add a receiver or set WEIR_NOTIFY_URL[[{subject:if}, or make the rule's labels and tenants agree "
            + "with the match and tenants of a receiver]]",
    };

    public static readonly FaultKind Rerouted = new("alert.rerouted", FaultLevel.Warning)
    {
        Meaning = "The writer that evaluates alerts gets no response from a receiver, so another writer sends its "
            + "messages. That ends by itself when the evaluator can connect again.",
        Cause = "the evaluating writer cannot reach the receiver {subject} ({error}), so {writer} sends its messages",
        Remedy = "check this writer's network path to the receiver; `weir cluster check` tests it",
    };

    public static readonly FaultKind UnknownLevel = new("alert.unknown_level", FaultLevel.Warning)
    {
        Meaning = "A rule tests for a level that Weir does not know. It still runs. This is only a note if the word "
            + "could be a level of your own.",
        Cause = "the rule {subject} has the term {term}, which selects no known level",
        Remedy = "[[write {meant}; ]]the levels are trace, debug, info, warn, error, critical and fatal",
    };

    public static readonly FaultKind UnknownTopic = new("alert.unknown_topic", FaultLevel.Warning)
    {
        Meaning = "`WEIR_NOTIFY_ON` has a word that Weir does not know. The other words apply, and problems are sent.",
        Cause = "WEIR_NOTIFY_ON has the unknown word {subject}",
        Remedy = "[[write {meant}; ]]set it to a comma-separated list of problems, errors, host and units, and "
            + "{step_apply_variables}",
    };

    public static readonly FaultKind ExternalUrlInvalid = new("alert.external_url_invalid", FaultLevel.Warning)
    {
        Meaning = "`WEIR_EXTERNAL_URL` is not an HTTP address. Messages are sent without links.",
        Cause = "WEIR_EXTERNAL_URL is not an http or https URL, so messages have no links",
        Remedy = "set it to the address of the web UI, such as https://weir.example.com, and {step_apply_variables}",
    };

    public static readonly FaultKind UrlMissing = new("alert.url_missing", FaultLevel.Warning)
    {
        Meaning = "`WEIR_NOTIFY_ON` and `WEIR_NOTIFY_TYPE` ask for notifications, but there is no receiver.",
        Cause = "notifications are requested, but WEIR_NOTIFY_URL is not set, so nobody is notified",
        Remedy = "set WEIR_NOTIFY_URL and {step_apply_variables}; to turn notifications off, set it to an empty value",
        Summary = "notifications cannot be sent",
    };

    public static readonly FaultKind SecretMissing = new("alert.secret_missing", FaultLevel.Warning)
    {
        Meaning = "The Kubernetes Secret with the receiver's URL, or its key, was missing when the pod started. "
            + "Delivery continues.",
        Cause = "the Secret or the key for {subject} was not found when this pod started, so nobody is notified there",
        Remedy = "correct the name and the key in alerting.urlSecret of the Helm chart; or create the Secret, and "
            + "restart the pod",
        Summary = "notifications cannot be sent",
    };

    public static readonly FaultKind BodyInvalid = new("alert.body_invalid", FaultLevel.Warning)
    {
        Meaning = "The `body` template of a receiver is invalid, or fails on an alert.",
        Cause = "the receiver {subject} has an invalid body: {error}",
        Remedy = "correct the template, then run `weir reload` and `weir alerts test`",
    };
}
