// A set that a majority of the nodes stores. Each request may add an element, and returns all of them.
var nodes = Environment.GetEnvironmentVariable("OCTO_ADDRESSES").Split(' ');
var peers = new HttpClient { Timeout = TimeSpan.FromSeconds(1) };
var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
var app = builder.Build();

app.MapGet("/local/{added?}", (string added) => {
    lock (nodes) {
        File.AppendAllText("elements", added == null ? "" : added + "\n");
        return File.ReadAllText("elements");
    }
});
app.MapGet("/majority/{added?}", async (string added) => {
    var pending = nodes.Select(node => peers.GetStringAsync($"http://{node}:8000/local/{added}")).ToList();
    var replies = new List<string>();
    while (replies.Count <= nodes.Length / 2 && pending.Count > 0) {
        var reply = await Task.WhenAny(pending);
        pending.Remove(reply);
        if (reply.IsCompletedSuccessfully)
            replies.Add(reply.Result);
    }
    return replies.Count > nodes.Length / 2 ? Results.Text(string.Concat(replies)) : Results.StatusCode(503);
});
app.Run();
