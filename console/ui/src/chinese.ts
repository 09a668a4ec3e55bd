// All that is Chinese. It is a file of its own, which only its readers load.
export { messagesZh } from './messages_zh';
export { chinese, translate, translateProblem } from './translate';
