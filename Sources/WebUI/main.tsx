import { createRoot } from "react-dom/client";
import "codemirror/lib/codemirror.css";
import "./styles/base.css";
import "./styles/shell.css";
import "./styles/parts.css";
import "./styles/history.css";
import { container } from "./data/agent";
import { Shell } from "./shell/Shell";

createRoot(container).render(<Shell />);
