//! A headless Chromium, driven as a person would: over its debugging pipe (the protocol of its developer tools), with real clicks.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use serde_json::{Value, json};

/// How long the browser may take for anything.
const TIMEOUT: Duration = Duration::from_mins(1);

const CHROMIUM_FLAGS: [&str; 9] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
    "--remote-debugging-pipe",
    "--window-size=1100,800",
];

/// A browser with one page.
pub(crate) struct Chromium {
    process: Child,
    input: ChildStdin,
    messages: Receiver<Value>,
    last_id: u64,
    session: String,
    /// What the page's console complained about.
    pub(crate) console_errors: Vec<String>,
    _profile: tempfile::TempDir,
}

impl Chromium {
    /// Starts the browser. Panics with an installation hint if Chromium is missing.
    pub(crate) fn start() -> Chromium {
        Command::new("chromium").arg("--version").output().expect("this test needs `apt-get install chromium`");
        let profile = tempfile::tempdir().expect("the profile directory can be created");
        // the pipe is its file descriptors 3 and 4
        let mut process = Command::new("sh")
            .args(["-c", "exec chromium \"$@\" 3<&0 4>&1 </dev/null >/dev/null", "sh"])
            .args(CHROMIUM_FLAGS)
            .arg(format!("--user-data-dir={}", profile.path().display()))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .expect("a shell");
        let input = process.stdin.take().expect("it is piped");
        let messages = spawn_message_reader(BufReader::new(process.stdout.take().expect("it is piped")));
        let (session, console_errors) = (String::new(), Vec::new());
        let mut browser = Chromium { process, input, messages, last_id: 0, session, console_errors, _profile: profile };
        browser.open_page();
        browser
    }

    fn open_page(&mut self) {
        let page = self.send_request("Target.createTarget", &json!({ "url": "about:blank" }));
        let attach_response =
            self.send_request("Target.attachToTarget", &json!({ "targetId": page["targetId"], "flatten": true }));
        attach_response["sessionId"].as_str().expect("a session").clone_into(&mut self.session);
        for domain in ["Page", "Runtime", "Log"] {
            self.send_request(&format!("{domain}.enable"), &json!({}));
        }
        // no test waits for a smooth movement
        let reduced_motion = json!({ "features": [{ "name": "prefers-reduced-motion", "value": "reduce" }] });
        self.send_request("Emulation.setEmulatedMedia", &reduced_motion);
    }

    /// Opens an address and waits until it is there.
    pub(crate) fn open(&mut self, url: &str) {
        let response = self.send_request("Page.navigate", &json!({ "url": url }));
        assert!(response.get("errorText").is_none(), "{url}: {response}");
        self.wait_for("Page.loadEventFired");
    }

    /// The value of an expression in the page.
    pub(crate) fn eval(&mut self, expression: &str) -> Value {
        let params = json!({ "expression": expression, "returnByValue": true, "awaitPromise": true });
        let response = self.send_request("Runtime.evaluate", &params);
        assert!(response.get("exceptionDetails").is_none(), "{expression}: {response}");
        response["result"]["value"].clone()
    }

    /// Whether an expression is true in the page.
    pub(crate) fn eval_bool(&mut self, expression: &str) -> bool {
        self.eval(expression) == Value::Bool(true)
    }

    /// Clicks with the mouse on what a selector finds first, which must be seen there.
    pub(crate) fn click(&mut self, selector: &str) {
        let hit_test = self.eval(&format!(
            "(() => {{ const found = document.querySelector({selector:?});
                found.scrollIntoView({{ block: 'center', inline: 'center', behavior: 'instant' }});
                const box = found.getClientRects()[0];
                const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
                const hit = document.elementFromPoint(x, y);
                return [x, y, found.contains(hit) || hit.contains(found)]; }})()"
        ));
        assert_eq!(hit_test[2], true, "{selector} is hidden or covered: {hit_test}");
        for kind in ["mousePressed", "mouseReleased"] {
            let mouse_event =
                json!({ "type": kind, "x": hit_test[0], "y": hit_test[1], "button": "left", "clickCount": 1 });
            self.send_request("Input.dispatchMouseEvent", &mouse_event);
        }
    }

    /// Types into what a selector finds first.
    pub(crate) fn type_text(&mut self, selector: &str, text: &str) {
        self.click(selector);
        self.send_request("Input.insertText", &json!({ "text": text }));
    }

    /// Whether the page's own scripts run from the next page on.
    pub(crate) fn set_scripts_disabled(&mut self, disabled: bool) {
        self.send_request("Emulation.setScriptExecutionDisabled", &json!({ "value": disabled }));
    }

    /// Waits until an event came after the last answer.
    pub(crate) fn wait_for(&mut self, event: &str) {
        while self.recv_message()["method"] != event {}
    }

    /// Asks for something and returns the answer; what happens meanwhile is noted.
    pub(crate) fn send_request(&mut self, method: &str, params: &Value) -> Value {
        self.last_id += 1;
        let mut message = json!({ "id": self.last_id, "method": method, "params": params });
        if !self.session.is_empty() {
            message["sessionId"] = self.session.as_str().into();
        }
        let mut bytes = message.to_string().into_bytes();
        bytes.push(0);
        self.input.write_all(&bytes).expect("the browser listens");
        loop {
            let mut response = self.recv_message();
            if response["id"] == self.last_id {
                assert!(response.get("error").is_none(), "{method}: {response}");
                return response["result"].take();
            }
        }
    }

    fn recv_message(&mut self) -> Value {
        let message = self.messages.recv_timeout(TIMEOUT).expect("the browser responds in time");
        let is_error = match message["method"].as_str() {
            Some("Runtime.exceptionThrown") => true,
            Some("Runtime.consoleAPICalled") => message["params"]["type"] == "error",
            Some("Log.entryAdded") => message["params"]["entry"]["level"] == "error",
            _ => false,
        };
        if is_error {
            self.console_errors.push(message["params"].to_string());
        }
        message
    }
}

impl Drop for Chromium {
    fn drop(&mut self) {
        let _gone = self.process.kill();
        let _gone = self.process.wait();
    }
}

/// Its messages, each of which ends with a zero.
fn spawn_message_reader(mut output: impl BufRead + Send + 'static) -> Receiver<Value> {
    let (sender, receiver) = channel();
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        while output.read_until(0, &mut bytes).is_ok_and(|count| count > 0) {
            bytes.pop();
            let message = serde_json::from_slice(&bytes).expect("a message is JSON");
            bytes.clear();
            if sender.send(message).is_err() {
                return;
            }
        }
    });
    receiver
}
